/* objects.h - a node and a service, as the API returns them. */
#ifndef TEST_UNIT_NET_CLI_OBJECTS_H
#define TEST_UNIT_NET_CLI_OBJECTS_H

#define NODE_ID "abcdefghijklmnopqrstuvwxy"
#define SERVICE_ID "s1s1s1s1s1s1s1s1s1s1s1s1s"
#define NODE                                                                   \
	"{\"ID\":\"" NODE_ID "\",\"Version\":{\"Index\":9},\"Spec\":{"         \
	"\"Role\":\"manager\",\"Availability\":\"active\"},\"Description\":{"  \
	"\"Hostname\":\"box\",\"Engine\":{\"EngineVersion\":\"0.1.0\"}},"      \
	"\"Status\":{\"State\":\"ready\",\"Addr\":\"10.0.0.1\"},"              \
	"\"ManagerStatus\":{\"Leader\":true,\"Reachability\":\"reachable\"}}"
#define SERVICE                                                                \
	"{\"ID\":\"" SERVICE_ID "\",\"Version\":{\"Index\":12},\"Spec\":{"     \
	"\"Name\":\"web\",\"Labels\":{},\"TaskTemplate\":{\"ContainerSpec\":"  \
	"{\"Image\":\"nginx:1.25@sha256:"                                      \
	"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\""   \
	"}},\"Mode\":{\"Replicated\":{\"Replicas\":3}}},\"Endpoint\":{"        \
	"\"Ports\":[{\"Protocol\":\"tcp\",\"TargetPort\":81,"                  \
	"\"PublishedPort\":8081,\"PublishMode\":\"ingress\"},{\"Protocol\":"   \
	"\"tcp\",\"TargetPort\":80,\"PublishedPort\":8080,\"PublishMode\":"    \
	"\"ingress\"},{\"Protocol\":\"udp\",\"TargetPort\":53,"                \
	"\"PublishedPort\":53,\"PublishMode\":\"host\"}]},"                    \
	"\"ServiceStatus\":{\"RunningTasks\":2,\"DesiredTasks\":3}}"

#endif
