/*
 * settings_table.h - all settings. Their flags, their checks and
 * swarm-settings(7) are made from these rows; run "make docs" after a change.
 *
 *   ROW(label, flag, type, default, help, more members of struct setting)
 *
 * The type is an enum setting_type without its prefix.
 */
#ifndef CORE_MODEL_SETTINGS_TABLE_H
#define CORE_MODEL_SETTINGS_TABLE_H

#include "core/model/proxy/access.h"
#include "core/model/backup_policy.h"
#include "core/model/cert_labels.h"
#include "core/model/drill.h"
#include "core/model/host/encryption.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/proxy/proxy.h"
#include "core/model/schedule.h"
#include "core/model/settings.h"

/* clang-format off */

/* Flags of "swarm init" and "swarm update". */
#define CLUSTER_SETTINGS(ROW) \
	ROW(LABEL_ACME_CA, "acme-ca", CONFIG, NULL, \
	    "Config with the root certificate of a private ACME server"), \
	ROW(LABEL_ACME_EAB, "acme-eab-secret", SECRET, NULL, \
	    "Secret with the key ID and HMAC key for ACME external account " \
	    "binding"), \
	ROW(LABEL_ACME_EMAIL, "acme-email", TEXT, NULL, \
	    "Email address at which the ACME CA can contact you", \
	    .accept = cert_check_email), \
	ROW(LABEL_ACME_HOOK_IMAGE, "acme-hook-image", IMAGE, NULL, \
	    "Hook image that sets DNS TXT records for ACME DNS-01 " \
	    "challenges"), \
	ROW(LABEL_ACME_HOOK_SECRET, "acme-hook-secret", SECRET, NULL, \
	    "Secret to pass to the ACME hook image"), \
	ROW(LABEL_ACME_HOOK_ZONES, "acme-hook-zones", LIST, NULL, \
	    "Comma-separated domains that the ACME hook validates (default " \
	    "all)", \
	    .accept = cert_check_hosts), \
	ROW(LABEL_ACME_PROFILE, "acme-profile", TEXT, NULL, \
	    "ACME profile of the certificates to order (default chosen by " \
	    "the CA)"), \
	ROW(LABEL_ACME_URL, "acme-url", TEXT, NULL, \
	    "Directory URL of the ACME server, or off (default Let's " \
	    "Encrypt)", \
	    .accept = cert_check_url), \
	ROW(LABEL_ANSWER_TIMEOUT, "answer-timeout", DURATION, "1s", \
	    "How long a slow node may take to respond before it is marked " \
	    "Down, or a new leader is elected", \
	    .least = "1s", .most = "30s"), \
	ROW(LABEL_BACKUP, "backup-volumes", TEXT, BACKUP_SCHEDULE_DEFAULT, \
	    "Schedule for the backups of volumes and bind mounts once a " \
	    "backup target is set, or off", \
	    .accept = backup_check_schedule, .also = OF_SERVICE | OF_VOLUME), \
	ROW(LABEL_BACKUP_KEEP, "backup-keep", LIST, BACKUP_KEEP_DEFAULT, \
	    "Retention rules for volume backups, or all", \
	    .accept = backup_check_keep, .also = OF_SERVICE | OF_VOLUME), \
	ROW(LABEL_BACKUP_MODE, "backup-mode", WORD, "pause", \
	    "What happens to a volume's tasks during a backup: \"pause\", " \
	    "\"stop\", or keep them \"live\"", \
	    .words = "pause, stop or live", .also = OF_SERVICE | OF_VOLUME), \
	ROW(LABEL_DRILL, "backup-drill", TEXT, "off", \
	    "Run a restore test of each stack on this schedule, such as " \
	    "@daily", \
	    .accept = backup_check_schedule, .also = OF_SERVICE), \
	ROW(LABEL_BACKUP_IMAGE, "backup-image", IMAGE, BACKUP_IMAGE_DEFAULT, \
	    "Image that contains restic, used for backups"), \
	ROW(LABEL_ENCRYPTION, "encryption", WORD, "auto", \
	    "Encrypt overlay traffic between nodes: \"on\", \"off\", or " \
	    "\"auto\", which encrypts if a node has a public address", \
	    .words = "on, off or auto"), \
	ROW(LABEL_FIREWALL_BYPASS, "firewall-bypass", LIST, NULL, \
	    "Comma-separated published ports, as SERVICE:PORT/PROTOCOL, that " \
	    "the hosts' firewalls do not close (default those that were open " \
	    "before the upgrade to 0.8.0)", \
	    .accept = access_check_ports), \
	ROW(LABEL_IMAGE_GC, "image-gc", TEXT, IMAGE_GC_DEFAULT, \
	    "Disk usage at which a node starts and stops removing unused " \
	    "images, or off", \
	    .accept = image_limits_check), \
	ROW(LABEL_NODE_GRACE, "node-grace", DELAY, NULL, \
	    "How long a node may be unresponsive before its tasks are " \
	    "rescheduled; at least 2s (default 4s, or 15s while its kernel " \
	    "responds)"), \
	ROW(LABEL_PROXY_CONSTRAINT, "proxy-constraint", LIST, NULL, \
	    "Serve routes only on nodes that match these constraints, " \
	    "separated by commas (default all nodes)"), \
	ROW(LABEL_PROXY_IMAGE, "proxy-image", IMAGE, PROXY_IMAGE_DEFAULT, \
	    "Image that contains HAProxy, used for routes"), \
	ROW(LABEL_PROXY_LOG, "proxy-log", WORD, "errors", \
	    "Which requests the proxies log: \"errors\" or \"all\"", \
	    .words = "errors or all"), \
	ROW(LABEL_PROXY_METRICS, "proxy-metrics", TEXT, "off", \
	    "Port on which each proxy serves Prometheus metrics", \
	    .accept = proxy_check_metrics), \
	ROW(LABEL_PROXY_PROTOCOL, "proxy-protocol", WORD, "off", \
	    "With \"on\", trusted proxies must send the PROXY protocol", \
	    .words = "on or off"), \
	ROW(LABEL_PROXY_RAW_URLS, "proxy-raw-urls", WORD, "off", \
	    "With \"on\", accept URLs that contain unescaped non-ASCII bytes", \
	    .words = "on or off"), \
	ROW(LABEL_PROXY_SOURCE, "proxy-source", WORD, NULL, \
	    "Address from which the proxies call tasks: one in the " \
	    "\"ingress\" network, or that of their \"host\" (default " \
	    "ingress; host in a cluster created before 0.7.0)", \
	    .words = "ingress or host"), \
	ROW(LABEL_SOCKET_WRITERS, "socket-writers", LIST, NULL, \
	    "Comma-separated services that get the whole API through a " \
	    "read-only mount of its socket (default those that had such a " \
	    "mount before the upgrade to 0.8.0)"), \
	ROW(LABEL_TRUSTED_PROXY, "trusted-proxy", LIST, NULL, \
	    "Comma-separated subnets of load balancers that are trusted to " \
	    "report the client's address", \
	    .accept = proxy_check_trusted), \
	ROW(LABEL_WRITE_TRACKING, "write-tracking", WORD, "auto", \
	    "Track the writes to large volumes on ext4, so that " \
	    "replication need not reread whole files: \"auto\" or \"off\"", \
	    .words = "auto or off")

/* Flags of "swarm service create" and "swarm service update". */
#define SERVICE_SETTINGS(ROW) \
	ROW(LABEL_BALANCE, "balance", WORD, "round-robin", \
	    "How published ports choose a task: \"round-robin\", " \
	    "\"source-hash\" or \"local\"", \
	    .words = "round-robin, source-hash or local"), \
	ROW(LABEL_RESCHEDULE_AFTER, "reschedule-after", DELAY, NULL, \
	    "How long a node may be unresponsive before the service's tasks " \
	    "are rescheduled, even onto empty volumes (default the cluster's " \
	    "--node-grace; a task with data waits indefinitely)"), \
	ROW(LABEL_SCHEDULE, "schedule", TEXT, NULL, \
	    "Run the job at these times: \"30 2 * * *\", @daily, " \
	    "\"@every 90s\"; or none"), \
	ROW(LABEL_SCHEDULE_KEEP, "schedule-keep", COUNT, "10", \
	    "Number of the job's runs to keep in its history", \
	    .least = "1", .most = TEXT_OF(SCHEDULE_KEEP_MAX)), \
	ROW(LABEL_SCHEDULE_LATE, "schedule-late", DURATION, "1h", \
	    "How long after its scheduled time a run may still start", \
	    .least = "1s"), \
	ROW(LABEL_SCHEDULE_OVERLAP, "schedule-overlap", WORD, "skip", \
	    "What to do if a run is due before the previous run has " \
	    "finished: \"skip\", \"queue\" or \"replace\"", \
	    .words = "skip, queue or replace"), \
	ROW(LABEL_SCHEDULE_PAUSED, "schedule-paused", BOOL, NULL, \
	    "Pause the schedule; runs only start with 'swarm service run'"), \
	ROW(LABEL_SCHEDULE_TIMEOUT, "schedule-timeout", DURATION, NULL, \
	    "Stop a run that takes longer than this (default unlimited)"), \
	ROW(LABEL_SCHEDULE_ZONE, "schedule-zone", TEXT, ZONE_UTC, \
	    "Time zone of the schedule, such as Europe/Berlin", \
	    .accept = schedule_check_zone), \
	ROW(LABEL_SHARED_WRITES, "shared-writes", BOOL, NULL, \
	    "Allow a new task to write to a volume while the task that it " \
	    "replaces is still running"), \
	ROW(LABEL_UNTIE, "untie", LIST, NULL, \
	    "Comma-separated volumes and bind mounts that do not pin the " \
	    "service to a node")

/* The following have no flags. */
#define SERVICE_LABELS(ROW) \
	ROW(LABEL_EPHEMERAL, NULL, TEXT, NULL, \
	    "Comma-separated paths of anonymous volumes whose files may be " \
	    "discarded with each task, or all; these paths also do not " \
	    "count as missing from backups"), \
	ROW(LABEL_IGNORE_DOCKER, NULL, TEXT, NULL, \
	    "Comma-separated volumes that may start empty even if Docker has " \
	    "a volume of that name with files, or all", \
	    .also = OF_CONTAINER), \
	ROW(LABEL_POINT, NULL, TEXT, "off", \
	    "Create a restore point of the stack on this schedule, such as " \
	    "@hourly", \
	    .accept = backup_check_schedule), \
	ROW(LABEL_POINT_KEEP, NULL, COUNT, "3", \
	    "Number of scheduled restore points to keep", \
	    .least = "1", .most = "100", .needs = LABEL_POINT), \
	ROW(LABEL_PROTECT, NULL, WORD, NULL, \
	    "The stack's protection level, as set by x-protect in a compose " \
	    "file", \
	    .words = "false, true or failover"), \
	ROW(LABEL_POINT_ON_DEPLOY, NULL, BOOL, "false", \
	    "Create a restore point of the stack before each deployment"), \
	ROW(LABEL_DRILL_CHECK, NULL, TEXT, NULL, \
	    "Shell command that must succeed in the service's task during " \
	    "a restore test, which starts a copy of the stack from its " \
	    "backups", \
	    .accept = backup_check_text), \
	ROW(LABEL_PREVIEW, NULL, TEXT, NULL, \
	    "Set by swarm on a preview, which is a stack that runs on a " \
	    "copy of another stack's data; the value is the name of that " \
	    "other stack"), \
	ROW(LABEL_PREVIEW_EXPIRES, NULL, DURATION, NULL, \
	    "A preview (a stack that runs on a copy of another stack's " \
	    "data) is removed with its volumes when it has not been " \
	    "deployed or changed for this long; stack deploy --expires " \
	    "sets this label", \
	    .least = "1s", .most = "8760h"), \
	ROW(LABEL_OUTSIDE, NULL, WORD, OUTSIDE_AUTO, \
	    "With true, the service has outside access even on a copy of " \
	    "another stack's data while it has values of that stack, or in a " \
	    "rehearsal of a restore", \
	    .words = "auto or true"), \
	ROW(LABEL_DRILL_OF, NULL, TEXT, NULL, \
	    "Set by swarm on the temporary services of a restore test; the " \
	    "value is the name of the stack whose backups are tested"), \
	ROW(LABEL_TOGETHER, NULL, TEXT, NULL, \
	    "Placement group: services with the same group name start their " \
	    "tasks on the same node"), \
	ROW(LABEL_ROUTES, NULL, TEXT, NULL, \
	    "The service's routes, in the format of x-routes in a compose " \
	    "file"), \
	ROW(LABEL_ROUTES_FROM_LABELS, NULL, TEXT, NULL, \
	    "Set by swarm on a service whose routes come from Traefik or " \
	    "Caddy labels; later deployments of its stack convert such " \
	    "labels, too"), \
	ROW(LABEL_CERTS, NULL, TEXT, NULL, \
	    "Comma-separated host names whose certificates are provided to " \
	    "the tasks", \
	    .accept = cert_check_hosts)

#define VOLUME_SETTINGS(ROW) \
	ROW(LABEL_BACKUP_BEFORE, NULL, TEXT, NULL, \
	    "Shell command that runs before a backup, in a task that " \
	    "mounts the volume", \
	    .accept = backup_check_text, .also = OF_SERVICE), \
	ROW(LABEL_BACKUP_AFTER, NULL, TEXT, NULL, \
	    "Shell command that runs after a backup, even a failed one, in " \
	    "a task that mounts the volume", \
	    .accept = backup_check_text, .also = OF_SERVICE), \
	ROW(LABEL_BACKUP_SERVICE, NULL, TEXT, NULL, \
	    "Service in whose task swarm.backup.before and " \
	    "swarm.backup.after run, if several services use the volume", \
	    .accept = backup_check_text, .also = OF_SERVICE), \
	ROW(LABEL_STANDBY, NULL, COUNT, "0", \
	    "Number of other nodes that keep a standby, which is a " \
	    "regularly synced copy of the volume", \
	    .least = "0", .most = TEXT_OF(STANDBYS_MAX)), \
	ROW(LABEL_STANDBY_EVERY, NULL, DURATION, "1m", \
	    "How often the volume's changes are sent to its standby copies", \
	    .least = "1s", .most = "8760h", .needs = LABEL_STANDBY), \
	ROW(LABEL_ON_LOSS, NULL, WORD, "wait", \
	    "Whether tasks wait if the volume's host fails, or fail over " \
	    "to a standby copy on another node", \
	    .words = "wait or standby"), \
	ROW(LABEL_MAX_LOSS, NULL, DURATION, "5m", \
	    "Longest period of recent writes that an automatic failover " \
	    "may lose", \
	    .least = "10s", .most = "8760h", .needs = LABEL_ON_LOSS), \
	ROW(LABEL_LEASE, NULL, DURATION, "15s", \
	    "How long the volume's tasks keep running without contact with " \
	    "the node that has the standby copy; without this label, 5s if " \
	    "their host is cut off", \
	    .least = "5s", .most = "15s", .needs = LABEL_ON_LOSS), \
	ROW(LABEL_MAX_PAUSE, NULL, DURATION, "5s", \
	    "Maximum time for which tasks are paused while a consistent " \
	    "copy of the volume is taken", \
	    .least = "100ms", .most = "8760h")

/* clang-format on */

#endif
