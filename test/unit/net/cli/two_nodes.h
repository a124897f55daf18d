/* two_nodes.h - the answers of a manager in a cluster of two nodes. */
#ifndef TEST_UNIT_NET_CLI_TWO_NODES_H
#define TEST_UNIT_NET_CLI_TWO_NODES_H

#include "test/unit/net/cli/fake.h"

#define ID "abcdefghijklmnopqrstuvwxy"
#define ID2 "bbbbbbbbbbbbbbbbbbbbbbbbb"
#define TLS(root, key)                                                         \
	"\"TLSInfo\":{\"TrustRoot\":\"" root "\",\"CertIssuerSubject\":"       \
	"\"c3Vi\",\"CertIssuerPublicKey\":\"" key "\"}"
#define SPEC(limit, raft, ca, lock)                                            \
	"{\"Name\":\"default\",\"Orchestration\":{"                            \
	"\"TaskHistoryRetentionLimit\":" limit "},\"Raft\":{" raft "},"        \
	"\"Dispatcher\":{\"HeartbeatPeriod\":5000000000},\"CAConfig\":{" ca    \
	"},\"EncryptionConfig\":{\"AutoLockManagers\":" lock "}}"
#define RAFT "\"SnapshotInterval\":10000"
#define CA "\"NodeCertExpiry\":7776000000000000"
#define PLAIN SPEC("5", RAFT, CA, "false")
#define LOCKED SPEC("5", RAFT, CA, "true")
#define SWARM(spec, tls)                                                       \
	"{\"ID\":\"c\",\"Version\":{\"Index\":10},\"Spec\":" spec "," tls      \
	",\"JoinTokens\":{\"Worker\":\"SWMTKN-1-w\",\"Manager\":"              \
	"\"SWMTKN-1-m\"}}"
#define NODE(id, name, role, rest)                                             \
	"{\"ID\":\"" id "\",\"Version\":{\"Index\":9},\"Spec\":{\"Labels\":{"  \
	"\"a.b\":\"c\"},\"Role\":\"" role "\",\"Availability\":\"active\"},"   \
	"\"Description\":{\"Hostname\":\"" name                                \
	"\"," TLS("old\\n", "a2V5") "}" rest "}"
#define ONE                                                                    \
	NODE(ID, "one", "manager",                                             \
	     ",\"ManagerStatus\":{\"Leader\":true,\"Addr\":\"10.0.0.1:"        \
	     "2377\"}")
#define TWO NODE(ID2, "two", "worker", "")
#define KEY_BLOCK                                                              \
	"A manager that restarts is locked until `swarm unlock` is run on "    \
	"it\nwith this key:\n\n    SWMKEY-1-k\n\nKeep a copy outside the "     \
	"cluster: without the key, the state of a\nlocked manager cannot be "  \
	"recovered.\n"
#define JOIN(role, token)                                                      \
	"To add a " role " to this swarm, run the following command:\n\n"      \
	"    swarm join --token " token " 10.0.0.1:2377\n\n"
#define END                                                                    \
	{                                                                      \
		NULL, 0, NULL, 0                                               \
	}

#define COMMON(spec)                                                           \
	{ "GET /swarm", 200, SWARM(spec, TLS("old\\n", "a2V5")), 0 },          \
		{ "GET /swarm/unlockkey", 200,                                 \
		  "{\"UnlockKey\":\"SWMKEY-1-k\"}", 0 },                       \
		{ "GET /info", 200,                                            \
		  "{\"Swarm\":{\"NodeID\":\"" ID "\",\"LocalNodeState\":"      \
		  "\"active\",\"ControlAvailable\":true}}",                    \
		  0 },                                                         \
		{ "GET /nodes/" ID, 200, ONE, 0 },                             \
		{ "GET /nodes/one", 200, ONE, 0 },                             \
		{ "GET /nodes/two", 200, TWO, 0 },                             \
		{ "GET /nodes/gone", 404,                                      \
		  "{\"message\":\"node gone not found\"}", 0 },                \
		{ "POST /swarm/init", 200, "\"" ID "\"", 0 },                  \
		{ "POST /swarm/join", 200, "", 0 },                            \
		{ "POST /swarm/update?version=10", 200, "", 0 },               \
		{ "POST /swarm/update?version=10&rotateWorkerToken=true", 200, \
		  "", 0 },                                                     \
		{ "POST /swarm/update?version=10&rotateManagerToken=true",     \
		  200, "", 0 },                                                \
		{ "POST /swarm/update?version=10&rotateManagerUnlockKey=true", \
		  200, "", 0 },                                                \
		{ "POST /nodes/" ID "/update?version=9", 200, "", 0 },         \
		{ "POST /nodes/" ID2 "/update?version=9", 200, "", 0 },        \
		{ "DELETE /nodes/one?warn=true", 200, "", 0 },                 \
		{ "DELETE /nodes/one?announce=true&force=true&warn=true", 200, \
		  "", 0 },                                                     \
		{ "DELETE /nodes/gone?warn=true", 404,                         \
		  "{\"message\":\"node gone not found\"}", 0 },                \
		END

static const struct fake_answer open_swarm[] = { COMMON(PLAIN) };

#endif
