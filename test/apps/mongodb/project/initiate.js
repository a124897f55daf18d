// Creates the replica set and a collection, unless they exist.
const { MongoClient } = require("mongodb");

const unless = (name) => (error) => {
  if (error.codeName !== name) throw error;
};

async function main() {
  const client = await MongoClient.connect("mongodb://mongodb/?directConnection=true");
  await client.db("admin")
    .command({ replSetInitiate: { _id: "rs0", members: [{ _id: 0, host: "mongodb:27017" }] } })
    .catch(unless("AlreadyInitialized"));
  await client.close();
  const set = await MongoClient.connect("mongodb://mongodb/?replicaSet=rs0");
  await set.db("notes").createCollection("notes").catch(unless("NamespaceExists"));
  await set.close();
}

main();
