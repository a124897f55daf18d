/* render_test.c - output for given answers, which must match Docker's
 * exactly. */
#include "net/cli/format.h"
#include "test/unit/net/cli/fake.h"
#include "test/unit/net/cli/objects.h"

#define NODE2                                                                  \
	"{\"ID\":\"bbbb\",\"Spec\":{\"Availability\":\"drain\"},"              \
	"\"Description\":{\"Hostname\":\"box10\"},\"Status\":{\"State\":"      \
	"\"down\",\"Message\":\"silent\",\"ReplacedAt\":"                      \
	"\"2023-11-14T22:11:20Z\"}}"
#define NODE3                                                                  \
	"{\"ID\":\"cccc\",\"Spec\":{\"Availability\":\"pause\"},"              \
	"\"Description\":{\"Hostname\":\"box9\\u001b[31m\"},\"Status\":{"      \
	"\"State\":\"down\"}}"

static const char tasks[] =
	"[{\"ID\":\"task2222222222222222222222\",\"CreatedAt\":"
	"\"2023-11-14T21:00:00Z\",\"Spec\":{\"ContainerSpec\":{\"Image\":"
	"\"nginx:1.25\"}},\"ServiceID\":\"" SERVICE_ID "\",\"Slot\":10,"
	"\"NodeID\":\"" NODE_ID "\",\"Status\":{\"Timestamp\":"
	"\"2023-11-14T22:11:20Z\",\"State\":\"running\",\"PortStatus\":{"
	"\"Ports\":[{\"Protocol\":\"tcp\",\"TargetPort\":80,"
	"\"PublishedPort\":8080}]}},\"DesiredState\":\"running\"},"
	"{\"ID\":\"task1old\",\"CreatedAt\":\"2023-11-14T20:00:00Z\","
	"\"Spec\":{\"ContainerSpec\":{\"Image\":\"nginx:1.25\"}},"
	"\"ServiceID\":\"" SERVICE_ID "\",\"Slot\":2,\"NodeID\":\"" NODE_ID
	"\",\"Status\":{\"Timestamp\":\"2023-11-14T20:13:20Z\",\"State\":"
	"\"failed\",\"Err\":\"task: non-zero exit (137): killed by it\"},"
	"\"DesiredState\":\"shutdown\"},"
	"{\"ID\":\"task1new\",\"CreatedAt\":\"2023-11-14T22:00:00Z\","
	"\"Spec\":{\"ContainerSpec\":{\"Image\":\"nginx:1.25\"}},"
	"\"ServiceID\":\"" SERVICE_ID "\",\"Slot\":2,\"NodeID\":\"" NODE_ID
	"\",\"Status\":{\"Timestamp\":\"2023-11-14T22:13:15Z\",\"State\":"
	"\"running\"},\"DesiredState\":\"running\"}]";

static const struct fake_answer answers[] = {
	{ "GET /nodes", 200, "[" NODE "," NODE2 "," NODE3 "]", 0 },
	{ "GET /nodes/box", 200, NODE, 0 },
	{ "GET /nodes/" NODE_ID, 200, NODE, 0 },
	{ "GET /nodes/nope", 404, "{\"message\":\"node nope not found\"}\n",
	  0 },
	{ "GET /info", 200, "{\"Swarm\":{\"NodeID\":\"" NODE_ID "\"}}", 0 },
	{ "GET /services?status=true&summary=true", 200, "[" SERVICE "]", 0 },
	{ "GET /services", 200, "[" SERVICE "]", 0 },
	{ "GET /services/web", 200, SERVICE, 0 },
	{ "GET /services/" SERVICE_ID, 200, SERVICE, 0 },
	{ "GET /services/web?insertDefaults=true", 200, SERVICE, 0 },
	{ "GET /services/nope?insertDefaults=true", 404,
	  "{\"message\":\"service nope not found\"}", 0 },
	{ "GET /services/nope", 404, "{\"message\":\"service nope not found\"}",
	  0 },
	{ "GET /services/nope/logs?details=true&removed=true&stderr=true"
	  "&stdout=true&tail=all",
	  404, "{\"message\":\"service nope not found\"}", 0 },
	{ "GET /tasks/nope", 404, "{\"message\":\"no\"}", 0 },
	{ "POST /services/" SERVICE_ID "/update?version=12", 200,
	  "{\"Warnings\":[\"careful\"]}", 0 },
	{ "POST /services/" SERVICE_ID "/update?complete=true&version=12", 200,
	  "{\"Warnings\":[\"careful\"]}", 0 },
	{ "DELETE /services/web", 200, "", 0 },
	{ "DELETE /services/nope", 404,
	  "{\"message\":\"service nope not found\"}", 0 },
	{ "GET /tasks?filters=%7B%22service%22%3A%7B%22" SERVICE_ID
	  "%22%3Atrue%7D%7D",
	  200, tasks, 0 },
	{ "POST /swarm/leave?announce=true", 503,
	  "{\"message\":\"You are attempting to leave\"}", 0 },
	{ "POST /swarm/leave?announce=true&force=true", 200, "", 0 },
	{ "GET /images/json", 200,
	  "[{\"Id\":\"sha256:"
	  "aaaaaaaaaaaabbbbbbbbbbbbccccccccccccddddddddddddeeeeeeeeeeeeffff\","
	  "\"RepoTags\":[\"host:5000/a/b:v1\",\"nginx:latest\"],"
	  "\"RepoDigests\":[],\"Created\":1699990000,\"Size\":187654321}]",
	  0 },
	{ "GET /images/nginx/history", 200,
	  "[{\"Comment\":\"buildkit\",\"Created\":1699990000,\"CreatedBy\":"
	  "\"RUN /bin/sh -c\\tapt-get update && apt-get install -y curl\","
	  "\"Id\":\"sha256:"
	  "aaaaaaaaaaaabbbbbbbbbbbbccccccccccccddddddddddddeeeeeeeeeeeeffff\","
	  "\"Size\":187654321,\"Tags\":[\"nginx:latest\"]},{\"Comment\":\"\","
	  "\"Created\":0,\"CreatedBy\":\"CMD\",\"Id\":\"<missing>\",\"Size\":0,"
	  "\"Tags\":null}]",
	  0 },
	{ "POST /images/nginx/tag?repo=host%3A5000%2Fa&tag=v1", 201, "", 0 },
	{ "GET /containers/json", 200,
	  "[{\"Id\":\"0123456789abcdef\",\"Names\":[\"/web.1.x\"],\"Image\":"
	  "\"nginx:1.25\",\"Command\":\"/entry.sh nginx -g 'daemon off;'\","
	  "\"Created\":1699999940,\"Ports\":[{\"IP\":\"0.0.0.0\","
	  "\"PrivatePort\":80,\"PublicPort\":8080,\"Type\":\"tcp\"},"
	  "{\"PrivatePort\":443,\"Type\":\"tcp\"}],\"State\":\"running\","
	  "\"Status\":\"Up About a minute\"}]",
	  0 },
	{ "GET /containers/json?size=true", 200,
	  "[{\"Id\":\"0123456789abcdef\",\"Names\":[\"/web.1.x\"],\"Created\":"
	  "1699999940,\"SizeRw\":5000,\"SizeRootFs\":1234567},{\"Id\":\"1\","
	  "\"SizeRw\":0}]",
	  0 },
	{ "GET /events?until=1700000000.000000000", 200,
	  "{\"Type\":\"service\",\"Action\":\"create\",\"Actor\":{\"ID\":"
	  "\"x\",\"Attributes\":{\"name\":\"web\",\"b.c\":\"1\"}},"
	  "\"timeNano\":1700000000000000004}\n"
	  "{\"Type\":\"node\",\"Action\":\"up\\u001b\",\"Actor\":{\"ID\":\"y\"}"
	  ",\"time\":1700000001}\n",
	  0 },
	{ "GET /swarm/problems", 200,
	  "[{\"Key\":\"host-down/n2\",\"Kind\":\"host-down\",\"Type\":\"node\","
	  "\"ID\":\"n2\",\"Name\":\"h2\",\"Cause\":\"it is\\u001b silent\","
	  "\"Remedy\":\"start it\"}]",
	  0 },
	{ "GET /nodes?usage=true", 200,
	  "[{\"Description\":{\"Hostname\":\"rack1\",\"Resources\":{"
	  "\"MemoryBytes\":2147483648}},\"Spec\":{\"Role\":\"worker\","
	  "\"Availability\":\"drain\"},\"Status\":{\"State\":\"ready\"},"
	  "\"Usage\":{\"CPUPermille\":123,\"MemoryBytes\":1073741824,"
	  "\"Tasks\":7}}]",
	  0 },
	{ "GET /events?filters=%7B%22scope%22%3A%7B%22swarm%22%3Atrue%7D%7D"
	  "&since=1699996400.000000000&until=1700000000.000000000",
	  200,
	  "{\"Type\":\"task\",\"Action\":\"move\",\"Actor\":{\"ID\":"
	  "\"x\",\"Attributes\":{\"name\":\"web.1\",\"reason\":\"node a is "
	  "down\"}},\"timeNano\":1699999999000000000}\n",
	  0 },
	{ "GET /volumes?filters=%7B%22driver%22%3A%7B%22local%22%3Atrue%7D%7D",
	  200,
	  "{\"Volumes\":[{\"Name\":\"data10\",\"Driver\":\"local\"},{\"Name\":"
	  "\"data9\",\"Driver\":\"local\"}]}",
	  0 },
	{ "GET /volumes", 200,
	  "{\"Volumes\":[{\"Name\":\"data10\",\"Driver\":\"local\"},{\"Name\":"
	  "\"data9\",\"Driver\":\"local\",\"Labels\":{\"a\":\"b\",\"c\":\"\"}}]"
	  "}",
	  0 },
	{ "POST /volumes/create", 201,
	  "{\"Name\":\"data9\",\"Options\":{\"device\":\"x\"}}", 0 },
	{ "POST /volumes/prune?filters=%7B%22all%22%3A%7B%22true%22%3Atrue"
	  "%7D%7D",
	  200, "{\"VolumesDeleted\":[\"data9\"],\"SpaceReclaimed\":1500}", 0 },
	{ "GET /swarm/volumes", 200,
	  "{\"Volumes\":[{\"Name\":\"data9\",\"Driver\":\"local\",\"Node\":"
	  "\"vm3\"},{\"Name\":\"data9\",\"Driver\":\"local\",\"Node\":\"vm1\"}]"
	  "}",
	  0 },
	{ "GET /swarm/volumes?name=data9", 200,
	  "{\"Volumes\":[{\"Name\":\"data9\",\"Node\":\"vm3\"},"
	  "{\"Name\":\"data9\",\"Node\":\"vm1\"}]}",
	  0 },
	{ "GET /volumes/data9", 404,
	  "{\"message\":\"get data9: no such volume\"}", 0 },
	{ "DELETE /volumes/none?report=true", 404,
	  "{\"message\":\"get none: no such volume\"}", 0 },
	{ "GET /swarm/volumes?name=none", 200, "{}", 0 },
	{ "DELETE /volumes/data9?report=true", 204, "", 0 },
	{ "DELETE /volumes/data10?force=true&report=true", 409,
	  "{\"message\":\"remove data10: volume is in use - [web.1.x]\"}", 0 },
	{ "GET /system/df?usage=true", 200,
	  "{\"LayersSize\":3000,\"Images\":[{\"Size\":2500,\"SharedSize\":500,"
	  "\"Containers\":1},{\"Size\":1500,\"SharedSize\":500}],"
	  "\"Containers\":[{\"State\":\"running\",\"SizeRw\":10},{\"State\":"
	  "\"exited\",\"SizeRw\":30}],\"Volumes\":[{\"UsageData\":{\"Size\":-1,"
	  "\"RefCount\":0}}]}",
	  0 },
	{ NULL, 0, NULL, 0 },
};

#define EMPTY_IDS "          "

T(lists_match_dockers_tables)
{
	static const struct fake_row rows[] = {
		{ "node ls", 0,
		  "ID                            HOSTNAME   STATUS    "
		  "AVAILABILITY   MANAGER STATUS   ENGINE VERSION\n" NODE_ID
		  " *   box        Ready     Active         Leader           "
		  "0.1.0\n"
		  "cccc                          box9[31m   Down      Pause"
		  "                           \n"
		  "bbbb                          box10      Down      Drain"
		  "                           \n",
		  "box10: silent\n" },
		{ "node ls -q", 0, NODE_ID "\ncccc\nbbbb\n", "" },
		{ "service ls", 0,
		  "ID             NAME      MODE         REPLICAS   IMAGE"
		  "        PORTS\n"
		  "s1s1s1s1s1s1   web       replicated   2/3        nginx:1.25"
		  "   *:8080-8081->80-81/tcp\n",
		  "" },
		{ "service ps web", 0,
		  "ID             NAME        IMAGE        NODE      DESIRED "
		  "STATE   CURRENT STATE           ERROR"
		  "                              PORTS\n"
		  "task1new       web.2       nginx:1.25   box       Running"
		  "         Running 5 seconds ago"
		  "                                      \n"
		  "task1old        \\_ web.2   nginx:1.25   box       Shutdown"
		  "        Failed 2 hours ago      "
		  "\"task: non-zero exit (137): ki\xe2\x80\xa6\"   \n"
		  "task22222222   web.10      nginx:1.25   box       Running"
		  "         Running 2 minutes ago"
		  "                                      *:8080->80/tcp\n",
		  "" },
		{ "image tag nginx host:5000/a:v1", 0, "", "" },
		{ "ui --port 70000", 1, "", "70000 is not a valid port.\n" },
		{ "image tag nginx Upper", 1, "",
		  "invalid reference format: repository name (library/Upper) "
		  "must be "
		  "lowercase\n" },
		{ "history nginx", 0,
		  "IMAGE          CREATED       CREATED BY"
		  "                                      SIZE      COMMENT\n"
		  "aaaaaaaaaaaa   3 hours ago   RUN /bin/sh -c apt-get update "
		  "&& apt-get ins\xe2\x80\xa6   188MB     buildkit\n"
		  "<missing>      N/A           CMD"
		  "                                             0B        \n",
		  "" },
		{ "image history --human=false --no-trunc --format "
		  "{{.CreatedAt}}|{{.Size}} nginx",
		  0, "2023-11-14T19:26:40Z|187654321\nN/A|0\n", "" },
		{ "image history -q nginx", 0, "aaaaaaaaaaaa\n<missing>\n",
		  "" },
		{ "image ls", 0,
		  "REPOSITORY      TAG       IMAGE ID       CREATED       "
		  "SIZE\n"
		  "host:5000/a/b   v1        aaaaaaaaaaaa   3 hours ago   "
		  "188MB\n"
		  "nginx           latest    aaaaaaaaaaaa   3 hours ago   "
		  "188MB\n",
		  "" },
		{ "ps", 0,
		  "CONTAINER ID   IMAGE        COMMAND                  CREATED"
		  "              STATUS              PORTS"
		  "                           NAMES\n"
		  "0123456789ab   nginx:1.25   \"/entry.sh nginx -g "
		  "\xe2\x80\xa6"
		  "\"   About a minute ago   Up About a minute   "
		  "0.0.0.0:8080->80/tcp, 443/tcp   web.1.x\n",
		  "" },
		{ "ps --format {{.ID}}:~{{.Size}}", 0,
		  "0123456789ab: 5kB (virtual 1.23MB)\n1: 0B\n", "" },
		{ "df -v", 0,
		  "Images space usage:\n\n"
		  "REPOSITORY   TAG       IMAGE ID   CREATED   SIZE      "
		  "SHARED SIZE   UNIQUE SIZE   CONTAINERS\n"
		  "<none>       <none>               N/A       2.5kB     "
		  "500B          2kB           1\n"
		  "<none>       <none>               N/A       1.5kB     "
		  "500B          1kB           0\n"
		  "\nContainers space usage:\n\n"
		  "CONTAINER ID   IMAGE        COMMAND   LOCAL VOLUMES   "
		  "SIZE      CREATED        STATUS    NAMES\n"
		  "               <no image>   \"\"        0               "
		  "10B       53 years ago             \n"
		  "               <no image>   \"\"        0               "
		  "30B       53 years ago             \n"
		  "\nLocal Volumes space usage:\n\n"
		  "VOLUME NAME   LINKS     SIZE\n"
		  "              0         0B\n",
		  "" },
		{ "df -v --format json", 1, "",
		  "--format and --verbose cannot be used together\n" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(formats_match_docker)
{
	static const struct fake_row rows[] = {
		{ "service ls --format json", 0,
		  "{\"ID\":\"s1s1s1s1s1s1\",\"Image\":\"nginx:1.25\",\"Mode\":"
		  "\"replicated\",\"Name\":\"web\",\"Ports\":"
		  "\"*:8080-8081->80-81/tcp\",\"Replicas\":\"2/3\"}\n",
		  "" },
		{ "service ls --format {{.Name}}:~{{.Replicas}}", 0,
		  "web: 2/3\n", "" },
		{ "service ls --format table~{{.Name}}\\t{{.Mode}}", 0,
		  "NAME      MODE\nweb       replicated\n", "" },
		{ "service ls --format {{.Nope}}", 1, "",
		  "template parsing error: template: :1:3: executing \"\" at "
		  "<.Nope>: map has no entry for key \"Nope\"\n" },
		{ "service ls --format {{", 1, "",
		  "template parsing error: template: :1:3: unclosed action\n" },
		{ "service ls --format raw", 0,
		  "id: s1s1s1s1s1s1\nname: web\nmode: replicated\nreplicas: "
		  "2/3\nimage: nginx:1.25\nports: *:8080-8081->80-81/tcp\n\n",
		  "" },
		{ "node ls --format {{.Self}}", 0, "true\nfalse\nfalse\n", "" },
		{ "node inspect box nope --format {{.Description.Hostname}}", 1,
		  "box\n",
		  "Error response from daemon: node nope not found\n" },
		{ "node inspect self --format {{.Spec.Name}}", 0, "\n", "" },
		{ "service inspect nope", 1, "[]\n",
		  "Error: no such service: nope\n" },
		{ "node inspect box --format {{.Nope}}", 1, "\n",
		  "template parsing error: template: :1:3: executing \"\" at "
		  "<.Nope>: map has no entry for key \"Nope\"\n" },
		{ "node inspect box --format {{.Spec.Labels.x}}{{.Spec.Name}}",
		  0, "<no value>\n", "" },
		{ "node inspect box --format {{.ID.X}}", 1, "\n",
		  "template parsing error: template: :1:3: executing \"\" at "
		  "<.ID.X>: can't evaluate field X in type string\n" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(messages_match_docker)
{
	static const struct fake_row rows[] = {
		{ "leave", 1, "",
		  "Error response from daemon: You are attempting to leave\n" },
		{ "leave -f", 0, "Node left the swarm.\n", "" },
		{ "service rm web nope", 1, "web\n",
		  "Error response from daemon: service nope not found\n" },
		{ "service scale -d web=5 nope=1", 1, "web scaled to 5\n",
		  "careful\nnope: Error response from daemon: service nope not "
		  "found\n" },
		{ "service update -d --force web", 0, "web\n", "careful\n" },
		{ "service ps nope", 1, "", "no such service: nope\n" },
		{ "service logs nope", 1, "",
		  "no such task or service: nope\n" },
		{ "volume ls", 0,
		  "DRIVER    VOLUME NAME   NODE      SIZE      STATUS\n"
		  "local     data9         vm1       N/A       \n"
		  "local     data9         vm3       N/A       \n",
		  "" },
		{ "volume ls -f driver=local", 0,
		  "DRIVER    VOLUME NAME\nlocal     data9\nlocal     data10\n",
		  "" },
		{ "volume ls --format {{.Name}}@{{.Node}}", 0,
		  "data9@vm1\ndata9@vm3\n", "" },
		{ "volume ls -q", 0, "data9\ndata10\n", "" },
		{ "volume ls --format {{.Name}}:{{.Labels}}", 0,
		  "data9:a=b,c=\ndata10:\n", "" },
		{ "volume create data9", 0, "data9\n", "" },
		{ "volume create -o device=x data9", 0, "data9\n", "" },
		{ "volume create -o device=y data9", 1, "data9\n",
		  "volume data9 already exists with different options, which "
		  "cannot be changed: choose another name\n" },
		{ "volume create --label swarm.standby=1 data9", 1, "data9\n",
		  "volume data9 already exists, so the label swarm.standby=1 "
		  "was not added: set it where a service mounts the volume\n" },
		{ "volume prune -af", 0,
		  "Deleted Volumes:\ndata9\n\nTotal reclaimed space: 1.5kB\n",
		  "" },
		{ "volume inspect data9", 1, "[]\n",
		  "volume data9 exists on vm3, vm1: choose one with --on\n" },
		{ "volume rm none", 1, "",
		  "Error response from daemon: get none: no such volume\n" },
		{ "volume rm data9", 0, "data9\n",
		  "The volume data9 still exists on vm3, vm1: to remove it "
		  "there, pass --on NODE.\n" },
		{ "volume rm -f data10", 1, "",
		  "Error response from daemon: remove data10: volume is in use "
		  "- [web.1.x]\nIf no service needs that container any more: "
		  "swarm rm web.1.x\n" },
		{ "system df", 0,
		  "TYPE            TOTAL     ACTIVE    SIZE      RECLAIMABLE\n"
		  "Images          2         1         3kB       1kB (33%)\n"
		  "Containers      2         1         40B       30B (75%)\n"
		  "Local Volumes   1         0         0B        0B\n",
		  "" },
		{ "events --until 1700000000.000000000", 0,
		  "2023-11-14T22:13:20.000000004Z service create x (b.c=1, "
		  "name=web)\n2023-11-14T22:13:21.000000000Z node up y\n",
		  "" },
		{ "events --until 1700000000.000000000 --format {{.Type}}", 0,
		  "service\nnode\n", "" },
		{ "problems", 1,
		  "h2: host-down\n"
		  "  Cause:  it is silent\n"
		  "  Remedy: start it\n",
		  "" },
		{ "problems -q", 1, "host-down/n2\n", "" },
		{ "problems --format json", 1,
		  "{\"Cause\":\"it is "
		  "silent\",\"CauseKey\":\"\",\"Effect\":\"\",\"ID\":\"n2\","
		  "\"Key\":"
		  "\"host-down/n2\",\"Kind\":\"host-down\",\"Name\":\"h2\","
		  "\"Remedy\":\"start it\",\"Since\":\"\",\"Type\":\"node\"}\n",
		  "" },
		{ "top", 0,
		  "Hosts: 1, all ready   Services: 1, 1 incomplete   "
		  "Problems: 1, see \"swarm problems\"\n"
		  "\n"
		  "PROBLEM    OF   CAUSE\n"
		  "host-down  h2   it is silent\n"
		  "\n"
		  "HOST   ROLE    STATE         CPU    MEMORY       TASKS\n"
		  "rack1  worker  ready, drain  12.3%  1GiB / 2GiB  7\n"
		  "\n"
		  "SERVICE   REPLICAS   UPDATE   IMAGE\n"
		  "web       2/3                 nginx:1.25\n"
		  "\n"
		  "TIME (UTC)   EVENT      OF     DETAILS\n"
		  "22:13:19     task move  web.1  reason=node a is down\n",
		  "" },
		{ "image prune -f", 1, "",
		  "nobody answers POST /images/prune?filters=%7B%22dangling%22"
		  "%3A%7B%22true%22%3Atrue%7D%7D\n" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(a_list_requests_only_the_names_it_shows)
{
	static const struct fake_row rows[] = {
		{ "service ls -q", 0,
		  "GET /services?status=true&summary=true \n", "" },
		{ "service ps -q web", 0,
		  "GET /services/web \nGET /tasks?filters=%7B%22service%22%3A"
		  "%7B%22" SERVICE_ID "%22%3Atrue%7D%7D \nGET /nodes/" NODE_ID
		  " \n",
		  "" },
	};

	fake_sent(answers, rows, ARRAY_LEN(rows));
}

T(scaling_sends_the_whole_spec_back)
{
	struct fake f;

	EQ(fake_run(&f, answers, "service scale -d web=5"), 0);
	OK(strstr(buf_cstr(&f.sent), "\"Mode\":{\"Replicated\":{\"Replicas\":"
				     "5}}}\n") != NULL);
	OK(strstr(buf_cstr(&f.sent), "{\"Name\":\"web\",\"Labels\":{},") !=
	   NULL);
	fake_fini(&f);
}

T(inspect_indents_the_response)
{
	static const struct fake_answer few[] = {
		{ "GET /nodes/a", 200,
		  "{\"b\":[],\"a\":{\"x\":\"{,}\",\"n\":1.50},\"l\":[1,2]}",
		  0 },
		{ NULL, 0, NULL, 0 },
	};
	static const struct fake_row rows[] = {
		{ "node inspect a", 0,
		  "[\n    {\n        \"b\": [],\n        \"a\": {\n"
		  "            \"x\": \"{,}\",\n            \"n\": 1.50\n"
		  "        },\n        \"l\": [\n            1,\n"
		  "            2\n        ]\n    }\n]\n",
		  "" },
		{ "node inspect --format json a", 0,
		  "[{\"b\":[],\"a\":{\"x\":\"{,}\",\"n\":1.50},\"l\":[1,2]}]\n",
		  "" },
	};

	fake_rows(few, rows, ARRAY_LEN(rows));
}

T(pretty_output_matches_docker)
{
	static const struct fake_row rows[] = {
		{ "service inspect --pretty web", 0,
		  "\nID:\t\t" SERVICE_ID "\nName:\t\tweb\n"
		  "Service Mode:\tReplicated\n Replicas:\t3\n"
		  "Placement:\nContainerSpec:\n Image:\t\tnginx:1.25@sha256:"
		  "0123456789abcdef0123456789abcdef0123456789abcdef012345678"
		  "9abcdef\n"
		  "Endpoint Mode:\t\nPorts:\n PublishedPort = 8081\n"
		  "  Protocol = tcp\n  TargetPort = 81\n"
		  "  PublishMode = ingress\n PublishedPort = 8080\n"
		  "  Protocol = tcp\n  TargetPort = 80\n"
		  "  PublishMode = ingress\n PublishedPort = 53\n"
		  "  Protocol = udp\n  TargetPort = 53\n"
		  "  PublishMode = host \n\n",
		  "" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(columns_are_aligned_like_gos_tabwriter)
{
	static const char *const rows[][2] = {
		{ "a\tb\n", "a         b\n" },
		{ "a\tb\nlonger-than-ten\tc\n",
		  "a                 b\nlonger-than-ten   c\n" },
		{ "x\n", "x\n" },
		{ "\xc3\xa9\xc3\xa9\tb\n", "\xc3\xa9\xc3\xa9        b\n" },
		{ "a\tb\nnone\nlonger-than-ten\tc\n",
		  "a         b\nnone\nlonger-than-ten   c\n" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf out = { 0 };

		t_row(rows[i][0]);
		tabs_align(rows[i][0], strlen(rows[i][0]), &out);
		EQ_STR(buf_cstr(&out), rows[i][1]);
		buf_fini(&out);
	}
}
