/*
 * releases_test.c - each field, word, object type and operation that is stored
 * or sent between nodes is either known to the previous release, or has a
 * decision on what that release does with it. If this test names a table, mark
 * its new field with SINCE() (see core/manager/upgrade.h), or say below why
 * that is not needed.
 */
#include "core/base/str.h"
#include "core/manager/feature.h"
#include "core/model/net_item.h"
#include "core/node/link/peers_message.h"
#include "core/protocol/op.h"
#include "test/t.h"

/* clang-format off */

/* The tags of each table in 0.7.0, without the retired ones. */
static const char *const frozen_tags[] = {
	"Address 1-13", "AddressCandidate 1-5", "AddressList 1",
	"AddressReport 1", "AddressSpec 1-5", "AddressStatus 1-7 120",
	"Allowed 1-5", "AppArmorOpts 1", "Applied 1-2", "Assign 1-13",
	"AssignedItem 1", "AuditPage 1-7", "BackupEvidence 1-12",
	"BackupJob 1-22 75-79 120-121 150-153 170-172", "BackupOptions 1-5",
	"BackupPolicy 1-6", "BackupSeries 1-21 75 85 95-97 120-121 150",
	"BackupSubject 1-4", "BackupTarget 1-7", "BindOptions 1-5",
	"CAConfig 1-5", "Cert 1-25", "CertOrder 1-4", "Change 1-8",
	"CheckVerdict 1-6", "ChecksOrders 1", "ChecksReport 1-6", "Claim 1-8",
	"Cluster 1-18 40-41 50-52 60 70-71 97-98 100 140 150",
	"ClusterSpec 1-8", "Config 1-3", "ConfigReference 1-7",
	"ConfigSpec 1-5", "ContainerSpec 1-28 40 60 140-141",
	"ContainerStatus 1-3", "Content 1-4", "CopyFailures 1",
	"CredentialSpec 1-3", "CutRequests 1-2", "DNSChallenge 1-6",
	"DNSConfig 1-3", "DNSHost 1-7", "DNSKeeper 1-9", "DNSProvider 1-6",
	"DNSTarget 1-4", "DeviceMapping 1-3", "DeviceRequest 1-3",
	"DiscreteResourceSpec 1-2", "DiskSpace 1-5", "Dispatcher 1", "Done 1-2",
	"Drill 1-18 120", "DrillVolume 1-4", "Driver 1-2", "DueSpan 1-2",
	"Empty", "EncryptionConfig 1", "Endpoint 1-3", "EndpointSpec 1-2 10",
	"Engine 1-3", "Enroll 1-6 50", "Enrolled 1-11", "EntryFailure 1-8",
	"EntryMember 1-5", "EntryRequest 1-9", "EspKey 1-3", "Examine 1-5 160",
	"ExaminePeer 1-5", "ExternalCA 1-4", "Field 1-3", "File 1-4",
	"Fill 1-15", "FillItem 1-7", "Finding 1-3", "Findings 1-5",
	"FormerImage 1-4", "GenericResource 1-2", "Gone 1-2", "GossipKey 1-2",
	"Grant 1-5", "HTTPChallenge 1-2", "Healthcheck 1-6",
	"Heartbeat 1-2 5 11-12", "Hello 1-7", "Hold 1-5", "Hook 1-2",
	"Hook 1-4", "HostAddresses 1", "HostConfig 1-21", "IPAMConfig 1-4",
	"IPAMOptions 1-2", "IPAMRange 1-3", "ImageList 1-3", "ImageOrders 1-4",
	"ImagePin 1-2", "Impact 1-4", "Issuer 1-8", "JobStatus 1-3",
	"JoinTokens 1-2", "KeyPair 1-8", "LayerDir 1-3", "LeftSlot 1-2",
	"LimitedStacks 1-2", "Limits 1-3", "Load 1-13 110", "LoadDrop 1-3",
	"LoadOrders 1-3", "LogWish 1-5", "LoginsReport 1-3", "Logs 1-19",
	"Maintenance 1-6", "ManagerStatus 1-3", "Message 1-21 110-112",
	"Mode 1-4", "Mount 1-8", "Move 1-15 120", "MoveItem 1-4",
	"NameSight 1-2", "NameWatch 1-5", "NamedResourceSpec 1-2",
	"NetItem 1-7 10-11", "Network 1-17 30", "Network 1-4", "Network 1-8",
	"NetworkAttachment 1-4", "NetworkAttachmentConfig 1-7",
	"NetworkAttachmentSpec 1", "NetworkSpec 1-8", "Node 1-20 30-34 86 97",
	"Node 1-5", "NodeAttachment 1-2", "NodeDescription 1-7", "NodeSpec 1-4",
	"NodeStatus 1-6 120", "NodeUsage 1-7", "Notice 1-15", "Object 1-5",
	"Orchestration 1", "PackedTask 1-2", "PathFact 1-3 25 70-76",
	"PeerAddr 1-2", "PeerFinding 1-10", "Placement 1-4", "Platform 1-2",
	"Plugin 1-2", "Point 1-15", "PortConfig 1-8", "PortStatus 1",
	"Preference 1", "Privileges 1-5", "ProxyNews 1-6 170",
	"ProxyService 1-6", "ProxySettings 1-10", "ProxyShared 1-2",
	"ProxyStatus 1-8 40 97-99 120", "ProxyWatches 1-3", "PublicDNS 1-2",
	"Raft 1-17", "Raft 1-5", "RaftEntry 1-4", "RaftJoin 1-3", "Receipt 1-4",
	"Receiver 1-8", "ReceiverSpec 1-4", "Refusal 1", "Registry 1-7",
	"Relay 1-7", "RemovedNode 1-2", "RenewedVolume 1-5", "Replicated 1",
	"ReplicatedJob 1-2", "Reply 1-6", "Request 1-14", "Reservations 1-3",
	"Resources 1-3", "Resources 1-4", "RestartPolicy 1-4", "Revision 1-5",
	"Rollout 1-12", "RolloutFile 1-2", "RolloutHost 1-5",
	"RolloutService 1-2", "RolloutSpec 1-5", "RootCA 1-5",
	"RootRotation 1-2", "Route 1-25", "RouteAnswers 1-2",
	"RouteTraffic 1-7", "RouteWatch 1-10", "Run 1-8", "Runs 1-5",
	"SELinuxContext 1-5", "SeccompOpts 1-2", "Secret 1-3",
	"SecretReference 1-7", "SecretSpec 1-5",
	"Service 1-11 20-23 90-96 120-121 140-141 150 173",
	"Service 1-6 10 20-24", "ServiceSpec 1-8", "ServiceStatus 1-3",
	"Session 1-14 16-17 30-31 40 50", "Settings 1-13 15-16 160",
	"Single 1-8", "Snapshot 1-13 20", "SnapshotUse 1-5", "Spread 1",
	"StackEntry 1-25 31-32", "StackState 1-5", "StackUndo 1-9",
	"StandbyStatus 1-6 100-105 110-113 120", "StatusItem 1-2",
	"Statuses 1-2", "SystemImage 1-12", "TLSInfo 1-3",
	"Task 1-24 30-33 40 50-52 60 90-93 95-96 140 150 160 181",
	"Task 1-7 10-14", "TaskDefaults 1", "TaskSpec 1-9",
	"TaskStatus 1-12 20 30 40-41 90-92 94-96 120-122 150 171",
	"ThrottleDevice 1-2", "TmpfsOptions 1-3", "Topic 1-3", "Tracked 1-10",
	"Ulimit 1-3", "UpdateConfig 1-6", "UpdateStatus 1-4 120-124",
	"UpkeepOrder 1-7 170", "UpkeepOrders 1-2", "UpkeepReport 1-6 170",
	"UpkeepReports 1-2", "User 1-3", "UserKey 1-2", "UserPreview 1-2",
	"UserSpec 1-6", "Variable 1-6", "Variables 1", "Version 1",
	"VirtualIP 1-2", "Volume 1-8 10-22 70 85 100 150",
	"VolumeAttachment 1-3", "VolumeClaim 1-2",
	"VolumeCopy 1-7 70 90 100-103", "VolumeFact 1-13 70-74",
	"VolumeGuard 1-4", "VolumeNews 1-7", "VolumeOptions 1-4",
	"VolumeOrder 1-17 85 130 140-141 171", "VolumeOrders 1-2 70-72 91",
	"VolumeRenewal 1-2", "VolumeReport 1-5 100-103 110",
	"VolumeStandby 1-6", "VolumeWork 1-7 120", "WeightDevice 1-2",
	"Zone 1-4", "ZoneChange 1-2", "hosts of registries 1-3",
};

/* Tags that earlier releases have used. They must never be used again. */
static const char *const retired_tags[] = {
	"Heartbeat 3", "Heartbeat 4", "Heartbeat 6", "Heartbeat 7",
	"Heartbeat 8", "Heartbeat 9", "Heartbeat 10", "Heartbeat 20",
	"Heartbeat 21", "Heartbeat 30", "Heartbeat 31", "Heartbeat 32",
	"Heartbeat 33", "Heartbeat 40", "Heartbeat 50", "Session 15",
	"Settings 14", "Settings 40", "Settings 50", "VolumeOrders 90",
	"ProxyNews 17",
};

/* Fields that this release adds without SINCE(), as "Table.Field", each below
 * the reason why the previous release can do without it. */
static const char *const unmarked[] = {
	/* It behaves as it always did, and the next leader records the ports
	 * and sockets that are in use then. */
	"Cluster.KeptAccess",
	/* The next leader learns it again from the node's report. */
	"Node.HasPublicAddr",
	/* It opens such a port on every host, as it always did. */
	"Service.Unconfirmed",
	/* It ignores the topic. */
	"AccessOrders.IsKnown", "AccessOrders.BypassingPorts",
	"AccessOrders.SocketWriters", "AccessOrders.UnconfirmedPorts",
	"AccessOrders.EarlierPorts",
	/* Without it, tasks wait for the restore of their image. */
	"BackupSeries.TriesRegistry",
	/* Without it, the job only lists the backups. */
	"BackupJob.Verifies",
	"BackupOrder.Verifies",
	/* Without it, the job fails for lack of restic, as it did before. */
	"BackupOrder.ImageError",
	/* An older leader says nothing about the hosts' firewalls. */
	"ChecksReport.Exposed", "ExposedPort.Number", "ExposedPort.IsUDP",
	"ExposedPort.Address", "ExposedPort.Verdict",
	/* Without it, a rollback restores a replaced secret, as it did before. */
	"Secret.RotatedAfter",
	"Config.RotatedAfter",
	/* Without them, a missing variable counts as removed, as it did before.
	 */
	"Variable.Source",
	"Variable.SourceMissing",
	/* Without it, Docker's client is not refused, as before. */
	"Variable.Default",
	/* Without it, a stack on the copy has outside access, as before. */
	"Volume.CopyOf",
	/* Without it, the state is backed up by its schedule, as before. */
	"BackupSeries.OutdatedAt",
	/* It is only in a response, and an older client skips it. */
	"Variables.Contents",
	/* Without it, a change is not refused; the node still keeps the data. */
	"TaskStatus.UnnamedWithData",
	/* An older leader admits the host without a test. An older node runs all
	 * of the doctor's checks. */
	"Enroll.DataAddr", "Enroll.CanEncrypt", "Examine.OnlyEncryption",
	/* The root itself keeps its constraints. They are read from it when it
	 * next signs a certificate. */
	"Issuer.Permitted", "Issuer.IsProvisional",
	/* It sends no claims, and ignores those of others. */
	"ChecksReport.Claims",
	/* Its proxy is not probed, and it is not asked to probe. */
	"ChecksOrders.Probes", "ChecksReport.Probes", "ChecksReport.VisitAgeMs",
	"DNSHost.HasAnswered",
	/* It judges a route only by its visitors, as it did before. */
	"ProxyWatches.Changing", "ProxyNews.Samples", "RouteTraffic.RootWorks",
	/* Without it, a user's command does not delay a rollback, as before. */
	"ExecReport.TaskIDs",
	/* Without them, a script that fails is restarted, as before. */
	"Service.ImpliedPolicy", "Task.ImpliedPolicy",
	/* Without them, these are not reported as problems, as before. */
	"TaskStatus.OOMAt", "VolumeReport.Discarded",
	"VolumeReport.DiscardedAt",
	/* Without it, a host that can only send does not fail over, as before. */
	"StandbyStatus.IsUnheard",
	/* Without them, the announced loss is the longest, as before. */
	"StandbyStatus.HasShortLease", "StandbyStatus.EarlyMs",
	/* Without it, only other hosts notice a proxy that hangs. */
	"ProxyStatus.Hangs",
	/* Without them, a failed check is only a problem, as before. */
	"CheckVerdict.Subjects",
	/* They are set only after the upgrade is finished, and only for the
	 * tasks of upgraded nodes. */
	"Service.Refreshable", "Task.RefreshedAt", "TaskStatus.RefreshedAt",
	"TaskStatus.RefreshErr",
	/* Without them, a file bundle is shown under its secret's name, and new
	 * files replace the tasks, as before. */
	"Stack.Bundles", "StackBundle.Secret", "StackBundle.Path",
	"StackBundle.IsFile", "StackBundle.Added", "Change.Path",
	"Change.Refreshed",
	/* Without it, the previous files of a bind mount never give way. */
	"PathFact.WithVolumes",
	/* They are only in a response, and an older client skips them. */
	"StackEntry.Event", "StackEntry.RollbackTo",
	"",
};

static const char *const new_tables[] = { "AccessOrders", "ExecReport" };

/* The words of each enum. The previous release refuses an object or message
 * with an unknown word, so a new word needs a gate. */
static const char *const frozen_words[] = {
	"acme internal user",
	"active pause drain",
	"adding added removing",
	"auto internal off passthrough",
	"backup restore list",
	"bind volume tmpfs npipe cluster image",
	("cluster node service task network receipt registry secret config "
	 "content volume move stack receiver backup job certificate issuer "
	 "address rollout entry point fill drill user audit load"),
	"copy standby takeover",
	"copying stopping committed done failed",
	"current replaced removed",
	"data others work value downtime",
	"deploy rollback change scale found",
	"fine nearly full full",
	"hand schedule deploy rollback copy found",
	("hello done enroll renew enrolled raft raft-join raft-gone leave "
	 "request reply request-gone session heartbeat statuses settings "
	 "assign session-lost logs log-piece logs-stop relay heard more "
	 "applied doctor-check findings attach challenge claim"),
	"http h2c https",
	"ingress host",
	"json slack ntfy google-chat discord teams",
	"live incoming former deleted standby still point",
	/* The gate of drop-aside is Point.GivesWay. */
	("make mark retire revive drop guard unguard seal unseal offer "
	 "receive pull keep standby still fill swap unfill compare drop-aside"),
	"move empty abandon promote failover restore",
	"nearly full full",
	("new allocated pending assigned accepted preparing ready starting "
	 "running complete shutdown failed rejected remove orphaned"),
	"new found arriving there",
	"new open over",
	"no on-failure always unless-stopped",
	"none on-failure any",
	"pause continue rollback",
	"pause stop live",
	"plain device shared folder",
	("preparing ready closing draining restarting on-trial installing "
	 "returning done skipped failed"),
	"queued before capture restic after commit arrive ended",
	"queued snapshot rollout verify removing ended",
	"reader viewer deployer admin",
	"ready under-way done skipped failed",
	"reboot shutdown",
	"reboot shutdown disk-full",
	"restoring deploying starting checking removing ended",
	"rollback clone preview carry",
	"round-robin source-hash local",
	"running done stopped",
	"running succeeded failed overtaken untried",
	"running succeeded failed timed-out replaced skipped missed stopped",
	"serving failing leaving gone",
	"state image volume",
	"stop-first start-first",
	"taking ready failed deleting",
	"tcp udp sctp",
	"there up draining",
	"told accepted waits refused forbidden",
	"unable starting last-resort ready",
	"unchanged create update remove",
	"unknown down ready disconnected",
	"unknown unreachable reachable",
	("updating paused completed rollback_started rollback_paused "
	 "rollback_completed"),
	"upgrade reboot",
	"vip dnsrr",
	"wait prepare restart install forget dismiss",
	"wait proceed",
	"waiting copying stopping committing arriving cleaning ended",
	"worker manager",
};

/* clang-format on */

#define TAG_MAX 1000

struct survey {
	struct arena arena;
	LIST_OF(const struct type *) seen;
	struct buf undecided; /* one line for each finding */
};

static void
survey_fini(struct survey *s)
{
	arena_fini(&s->arena);
	buf_fini(&s->undecided);
}

static bool
is_in(const char *const *list, size_t count, const char *text)
{
	for (size_t i = 0; i < count; i++)
		if (str_eq(list[i], text))
			return true;
	return false;
}
#define IS_IN(list, text) is_in(list, ARRAY_LEN(list), text)

static const char *
words_of(const struct enum_names *names, struct arena *a)
{
	const char *all = names->names[1];

	for (uint32_t i = 2; i < names->count; i++)
		all = arena_printf(a, "%s %s", all, names->names[i]);
	return all;
}

/* Returns a row of frozen_tags, such as "Volume 1-4 70". */
static const char *
tags_of(const struct type *t, const bool *has, struct arena *a)
{
	const char *all = t->name;

	for (unsigned tag = 1; tag <= TAG_MAX; tag++)
		if (has[tag] && !has[tag - 1])
			all = arena_printf(a, "%s %u", all, tag);
		else if (has[tag] && !has[tag + 1])
			all = arena_printf(a, "%s-%u", all, tag);
	return all;
}

static bool
is_new(const struct type *t, const struct field *f, struct arena *a)
{
	return field_since(f) == RELEASE_THIS ||
	       IS_IN(unmarked, arena_printf(a, "%s.%s", t->name, f->name));
}

/* Checks t and the tables below it. */
static void
survey(struct survey *s, const struct type *t)
{
	struct arena *a = &s->arena;
	bool has[TAG_MAX + 2] = { false };

	for (uint32_t i = 0; i < s->seen.count; i++)
		if (s->seen.v[i] == t)
			return;
	*array_push(&s->seen, a) = t;
	for (uint32_t i = 0; i < t->field_count; i++) {
		const struct field *f = &t->fields[i];

		OK(f->tag <= TAG_MAX);
		if (IS_IN(retired_tags,
			  arena_printf(a, "%s %u", t->name, f->tag)))
			buf_printf(&s->undecided, "reused: %s %u\n", t->name,
				   f->tag);
		if (f->kind == FIELD_LATER || is_new(t, f, a))
			continue;
		has[f->tag] = true;
		if (f->kind == FIELD_ENUM &&
		    !IS_IN(frozen_words, words_of(f->names, a)))
			buf_printf(&s->undecided, "words: %s\n",
				   words_of(f->names, a));
		if (f->type != NULL)
			survey(s, f->type);
	}
	/* The table of a new topic has only new fields. */
	if (!IS_IN(frozen_tags, tags_of(t, has, a)) &&
	    (!str_eq(tags_of(t, has, a), t->name) ||
	     !IS_IN(new_tables, t->name)))
		buf_printf(&s->undecided, "tags: %s\n", tags_of(t, has, a));
}

T(each_field_has_a_decision)
{
	owned(survey_fini) struct survey s = { 0 };

	for (enum object_type t = OBJECT_CLUSTER; t <= OBJECT_LOAD; t++)
		survey(&s, object_table(t));
	survey(&s, &message_type);
	feature_each (f, report)
		survey(&s, (*f)->report);
	feature_each (f, orders)
		survey(&s, (*f)->orders);
	survey(&s, &net_item_type);
	EQ_STR(buf_cstr(&s.undecided), "");
}

T(fields_need_their_release_only_when_they_are_set)
{
	struct inner {
		bool is_new;
	};
	struct outer {
		struct inner *inner;
	};
	static const struct field inner_field = {
		.name = "New",
		.kind = FIELD_BOOL,
		.flags = FIELD_SINCE(RELEASE_THIS),
	};
	static const struct type inner_type = { "Inner", sizeof(struct inner),
						&inner_field, 1 };
	static const struct field outer_field = { .name = "Inner",
						  .kind = FIELD_PTR,
						  .type = &inner_type };
	static const struct type outer_type = { "Outer", sizeof(struct outer),
						&outer_field, 1 };
	struct inner inner = { false };
	const struct outer outer = { &inner };

	EQ(model_needs(&outer_type, &outer).release, 0);
	inner.is_new = true;
	EQ(model_needs(&outer_type, &outer).release, RELEASE_THIS);
	EQ_STR(model_needs(&outer_type, &outer).field, "New");
}

T(new_object_types_name_their_release)
{
	for (enum object_type t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++)
		EQ(object_traits(t)->since, t > OBJECT_LOAD ? RELEASE_THIS : 0);
}

T(new_operations_name_their_release)
{
	for (enum op op = 1; op < OP_END; op++)
		EQ(op_row(op)->since,
		   op > OP_APPLICATION_LIST ? RELEASE_THIS : 0);
}

T(a_field_without_a_decision_is_found)
{
	static const struct field fields[] = {
		{ .name = "Name", .tag = 1 },
		{ .name = "Options", .tag = 2 },
		{ .name = "Marked",
		  .tag = 3,
		  .flags = FIELD_SINCE(RELEASE_THIS) },
		{ .name = "Added", .tag = 4 },
	};
	const struct type marked = { "Driver", 0, fields, 3 };
	const struct type added = { "Driver", 0, fields, 4 };
	owned(survey_fini) struct survey s = { 0 };

	survey(&s, &marked);
	survey(&s, &added);
	EQ_STR(buf_cstr(&s.undecided), "tags: Driver 1-2 4\n");
}
