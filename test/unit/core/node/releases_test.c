/*
 * releases_test.c - each field, word and type that is stored or sent between
 * nodes is either known to all releases, or has a decision on what an earlier
 * release does with it. If this test names a field, mark it by SINCE() (see
 * core/manager/upgrade.h), or say below why that is not needed.
 */
#include <string.h>

#include "core/base/str.h"
#include "core/manager/feature.h"
#include "core/model/net_item.h"
#include "core/node/link/peers_message.h"
#include "test/t.h"

/* clang-format off */

/* The field with the highest tag of each table, in the release that brought the
 * table. These lists never change. */
static const char *const last_fields[] = {
	/* 0.1.0 */
	"Applied.Ack", "Assign.Ack", "AssignedItem.Item",
	"BindOptions.ReadOnlyForceRecursive", "CAConfig.SigningCAKey",
	"Cluster.Forces", "ClusterSpec.EncryptionConfig",
	"ContainerSpec.OomScoreAdj", "ContainerStatus.ExitCode",
	"DNSConfig.Options", "Dispatcher.HeartbeatPeriod", "Done.Err",
	"Driver.Options", "EncryptionConfig.AutoLockManagers",
	"Endpoint.VirtualIPs", "EndpointSpec.Ports", "Engine.Plugins",
	"Enroll.Key", "Enrolled.Managers", "EspKey.MadeAt", "Examine.Peers",
	"ExaminePeer.DataAddr", "Finding.Why", "Findings.Peers", "Gone.Forces",
	"GossipKey.MadeAt", "Healthcheck.Retries", "Heartbeat.Period",
	"Hello.Forces", "IPAMConfig.AuxiliaryAddresses", "IPAMOptions.Configs",
	"IPAMRange.Gateway", "JoinTokens.Manager", "Limits.Pids",
	"LogWish.Ended", "Logs.Credit", "ManagerStatus.Addr", "Message.Gone",
	"Mode.GlobalJob", "Mount.TmpfsOptions", "NetItem.Task",
	"Network.Encrypted", "Network.IPAMOptions", "Network.Why",
	"NetworkAttachment.Aliases", "NetworkAttachmentConfig.Address",
	"NetworkAttachmentSpec.ContainerID", "NetworkSpec.Scope",
	"Node.ESPEpoch", "Node.SpecVersion", "NodeAttachment.Addr",
	"NodeDescription.TLSInfo", "NodeSpec.Availability", "NodeStatus.Addr",
	"Object.Made", "Orchestration.TaskHistoryRetentionLimit",
	"PackedTask.Object", "PeerAddr.Addr", "PeerFinding.Broken",
	"Placement.Platforms", "Platform.OS", "Plugin.Name",
	"PortConfig.PublishMode", "PortStatus.Ports", "Preference.Spread",
	"Raft.Data", "Raft.HeartbeatTick", "RaftEntry.Data",
	"RaftJoin.ManagerAddr", "Receipt.Request", "Relay.Gone",
	"RemovedNode.Until", "Replicated.Replicas",
	"ReplicatedJob.TotalCompletions", "Reply.JSON", "Request.Head",
	"Reservations.MemoryBytes", "Resources.MemoryBytes",
	"Resources.Reservations", "RestartPolicy.Window", "RootCA.PublicKey",
	"RootRotation.CrossSigned", "Service.Moving", "Service.Ports",
	"ServiceSpec.EndpointSpec", "ServiceStatus.CompletedTasks",
	"Session.ESPEpoch", "Settings.Forces", "Spread.SpreadDescriptor",
	"StatusItem.Status", "Statuses.Items", "TLSInfo.CertIssuerPublicKey",
	"Task.IsRestart", "Task.Ports", "TaskDefaults.LogDriver",
	"TaskSpec.NetworkAttachmentSpec", "TaskStatus.Health",
	"TmpfsOptions.Mode", "Ulimit.Soft", "UpdateConfig.Order",
	"UpdateStatus.Message", "Version.Index", "VirtualIP.Addr",
	"VolumeAttachment.Target", "VolumeOptions.DriverConfig",
	/* 0.2.0 */
	"AppArmorOpts.Mode", "Config.Content", "ConfigReference.Runtime",
	"ConfigSpec.Templating", "Content.Data", "CredentialSpec.Registry",
	"DiscreteResourceSpec.Value", "File.Mode",
	"GenericResource.DiscreteResourceSpec", "JobStatus.LastExecution",
	"NamedResourceSpec.Value", "NodeUsage.Tasks",
	"Privileges.NoNewPrivileges", "Registry.RegistryAuth",
	"SELinuxContext.Level", "SeccompOpts.Profile", "Secret.Content",
	"SecretReference.Runtime", "SecretSpec.Templating", "Single.Network",
	/* 0.3.0 */
	"Address.Error", "AddressCandidate.GetsNoProxy", "AddressList.All",
	"AddressReport.All", "AddressSpec.Hook", "AddressStatus.Finishes",
	"Allowed.Namespaces", "BackupJob.Err", "BackupPolicy.Service",
	"BackupSeries.NewHome", "BackupSubject.VolumeID", "BackupTarget.SetAt",
	"Cert.Progress", "CertOrder.CSR", "DNSChallenge.Spent",
	"DeviceMapping.CgroupPermissions", "DeviceRequest.DeviceIDs",
	"DiskSpace.FreeInodes", "DueSpan.To", "ExternalCA.CACert",
	"Grant.UsesMax", "HTTPChallenge.Answer", "Hold.Exists", "Hook.Secret",
	"HostConfig.BlkioDeviceWriteIOps", "ImagePin.Architecture",
	"Issuer.PacedUntil", "KeyPair.ARI", "LeftSlot.Slot", "Move.Lost",
	"MoveItem.NextEpoch", "Notice.ToldAt", "PathFact.File",
	"ProxyService.Made", "ProxySettings.CookieKey", "ProxyShared.Users",
	"ProxyStatus.Contested", "Receiver.FailingSince",
	"ReceiverSpec.Heartbeat", "Revision.Pin", "Rollout.Services",
	"RolloutFile.Digest", "RolloutHost.Availability",
	"RolloutService.Running", "RolloutSpec.Force", "Route.Timeout",
	"Run.Why", "Runs.Zone", "StackUndo.NewNetworks", "StandbyStatus.LossMs",
	"ThrottleDevice.Rate", "UpkeepOrder.Finished", "UpkeepOrders.All",
	"UpkeepReport.Guarded", "UpkeepReports.All", "Volume.LastGuard",
	"VolumeClaim.Slot", "VolumeCopy.GivenUp", "VolumeFact.Guards",
	"VolumeGuard.Unanswered", "VolumeNews.Lost", "VolumeOrder.Guard",
	"VolumeOrders.Paths", "VolumeReport.Standbys",
	"VolumeStandby.FailedAsOf", "VolumeWork.Err", "WeightDevice.Weight",
	"Zone.Rule", "ZoneChange.Offset", "hosts of registries.authorities",
	/* 0.4.0 */
	"ChecksReport.ClosedNodes", "CheckVerdict.Since", "ImageList.Shares",
	"ImageOrders.Elsewhere", "ProxyNews.Traffic", "RouteTraffic.Stalled",
};

/* Added by 0.2.0, which reads what is within them. */
static const char *const of_0_2[] = {
	/* upgrade_needs() counts them. */
	"Service.RegistryAuth", "Service.JobStatus", "Task.JobIteration",
	"Task.GenericResources", "Task.Single", "Network.Leaving",
	"Network.NodeID", "Network.UniqueName", "Network.Excluded",
	/* Only for a rollback, which then pulls without a login. */
	"Service.PreviousRegistryAuth",
	/* Never stored: requests are converted. */
	"ServiceSpec.Networks",
	/* A leader does without these notes on delays and failures. */
	"Task.RunningAt", "Task.RestartDelay", "Task.TookTurn",
	"Task.UpdateFailed", "NodeStatus.ReplacedAt",
	/* Nodes report these again to each leader. */
	"Resources.GenericResources", "Node.Usage", "Session.HasImages",
	"Session.Images", "Session.Shares", "Session.Given", "Session.Volumes",
	"Heartbeat.HasImages", "Heartbeat.Images", "Heartbeat.Shares",
	"Heartbeat.Given", "Heartbeat.Volumes", "Heartbeat.Usage",
	/* Without a version, a node counts as 0.1.0. */
	"Enroll.Version", "RaftJoin.Version",
	/* The node becomes a drained manager without the label. */
	"Enroll.Witness",
	/* upgrade_check_leader() keeps it from 0.1.0. */
	"Request.RegistryAuth",
	/* 0.1.0 neither pulls, shares nor collects images. */
	"PackedTask.RegistryAuth", "Heartbeat.DiskUsed", "Heartbeat.DiskGoal",
	"Heartbeat.Needed", "ExaminePeer.ImageAddr", "PeerFinding.Images",
};

/* Added by 0.3.0. */
static const char *const of_0_3[] = {
	/* Without a pin, tasks run their tag, and none is replaced for it. */
	"Service.Pin", "Service.PreviousPin", "Task.Pin", "TaskStatus.Pin",
	/* Without them, updates and restarts are those of 0.2.0. */
	"Service.Fallback", "Service.RetryAt", "Task.IsAhead",
	/* Set only when all managers know it: standby_is_possible(). */
	"Task.StandsBy",
	/* They name volumes only when those are in the tables. Before, each
	 * leader of this release works them out again. */
	"Task.Holds", "Task.FollowsData",
	/* Without them, a drain is that of 0.2.0. */
	"Task.Relieved", "Task.Relieves", "Node.KeepsVolumes", "Node.Left",
	"Node.BringsBack",
	/* Only with NetworkAttachmentConfig.Service, which has SINCE(). */
	"Task.OwnerID",
	/* upgrade_task_needs() knows it. */
	"Task.System",
	/* Only for "stack rollback", which needs an object of 0.3.0. */
	"Network.Replaces",
	/* Only explanations are lost, or a container is removed later. */
	"TaskStatus.Lost", "TaskStatus.LastLines", "Single.LingersIfRejected",
	"Single.ForRun",
	/* Nodes report these again to each leader. */
	"NodeDescription.Allowed", "NodeDescription.CDIDevices",
	"NodeStatus.Disk", "NodeUsage.Disk", "Session.Usage", "Session.Disk",
	"Heartbeat.Disk",
	/* Marks tells the leader whether a node takes part. */
	"Session.Marks", "Session.VolumeReport", "Heartbeat.Marks",
	"Heartbeat.VolumeReport", "Heartbeat.VolumeOrders", "Heartbeat.Term",
	/* An earlier release collects images as it always did. */
	"Heartbeat.Elsewhere",
	/* Its pulls fail, and say that the registry is not trusted. */
	"Settings.Registries",
	/* It keeps no logs of removed tasks, and is not waited for. */
	"Logs.Past", "Logs.CaughtUp", "Logs.MorePast", "Logs.PastID",
	/* A refused change may then be made by a copy that arrives late. */
	"Request.Resent",
	/* It is listed as unable to have a floating address. */
	"Settings.Floating", "Session.Floating", "Heartbeat.Floating",
	/* Upgrades and reboots are refused while there is such a node. */
	"Settings.Upkeep", "Session.Upkeep", "Heartbeat.Upkeep",
	/* It restarts no task until the hold ends. */
	"Settings.OnHold",
	/* It keeps the usual timeouts, and joins without the warning. */
	"Settings.ExtraMs", "Enrolled.Namesake",
	/* Sent only to this release. */
	"Gone.Manager",
	/* upgrade_needs() knows the label. Else it balances in turn. */
	"Service.Balance",
	/* It leaves these ports closed. */
	"Service.LimitedPorts",
};

/* Added by 0.4.0, each below its reason. */
static const char *const of_0_4[] = {
	/* Each field within them has SINCE(). */
	"BackupSeries.Known", "BackupJob.Options",
	/* It shows no versions, and leaves an update of the images undone. */
	"Cluster.SystemImages", "TaskStatus.ImageBuiltAt", "ProxyStatus.Version",
	"TaskStatus.ImageID",
	/* It has no interim certificates, and waits for the next attempt. */
	"Cert.Interim", "Cert.Watch",
	/* It does not open such a port. */
	"Service.SharedPorts",
	/* It notices no clone, and is sent no "challenge" or "claim". */
	"Message.Claim",
	/* Unnamed volumes end with their task. Once one lasts, its service
	 * needs 0.4.0, and stay_bar() keeps it from earlier nodes. */
	"Task.KeepsUnnamed", "TaskStatus.Unnamed", "TaskStatus.KeepsUnnamed",
	"VolumeOrders.KeepsUnnamed",
	/* Set only after a stop, which waits until the way back is closed. An
	 * earlier proxy answers 503 without the page. */
	"Task.Stopped", "ProxyService.ShowsPage",
	/* A deletion is final, or its copy is listed as superseded. */
	"VolumeOrders.Protected", "VolumeCopy.Deleted",
	/* The copy stays as a former one, but is no problem. */
	"VolumeCopy.Rival",
	/* An earlier leader does not act on these, and lists no problem. */
	"VolumeReport.DiskFault",
	"StandbyStatus.IsFinal",
	"StandbyStatus.CheckedAt",
	"StandbyStatus.Damage",
	"StandbyStatus.IsOverdue",
	"StandbyStatus.FreezesMuch",
	/* An earlier standby gives the longest lease. */
	"VolumeOrder.LeaseMs",
	/* It keeps the copy, and lists a takeover for a day. */
	"VolumeCopy.Lost",
	"VolumeCopy.WasSynced",
	"Volume.Loss",
	/* Without them, a restored volume has no labels, as in 0.3.0. */
	"Volume.OwnLabels", "BackupSeries.Labels", "VolumeOrder.Labels",
	/* An earlier leader takes the node's word that the task runs, and an
	 * earlier proxy is not asked. */
	"TaskStatus.IsUnproved", "Task.IsUnproved",
	/* Such a node reaches a task only when it is healthy, and by its VIP. */
	"Service.IsCompose", "Service.IsSingle", "Task.IsEarly",
	/* An earlier leader lists no such problem. */
	"Node.FailedChecks", "ProxyStatus.Hung",
	/* Its proxy may refuse such URLs. */
	"ProxySettings.TakesRawURLs",
	/* Its leader keeps no history. */
	"Request.Login", "Request.Caller",
	/* It keeps no audit. No such manager is in a cluster with users, and a
	 * socket that only reads is checked where it is. */
	"Request.Source", "Request.UserID", "Request.Role",
	/* The feature has "since". */
	"LoginsReport.Digest", "LoginsReport.Cause", "LoginsReport.Remedy",
	"",
};

/* Added by 0.5.0, each below its reason. */
static const char *const of_0_5[] = {
	/* An earlier node does not get this topic. */
	"CopyFailures.All", "LoadOrders.Copies", "LoadOrders.Drops",
	"LimitedStacks.Stacks", "LimitedStacks.Sources",
	/* The clocks tell whether a volume has begun empty since. */
	"BackupSeries.SeenNewsAt",
	/* An earlier leader lists no such problem. */
	"Node.UpgradedFrom", "BackupSeries.Missing", "VolumeReport.Undeleted",
	/* The leader takes the lease that it has ordered. */
	"StandbyStatus.TailMs",
	/* An earlier node takes files without a mark for the volume. */
	"Tracked.NeedsMark",
	/* Only protected stacks have these, and they need 0.5.0. */
	"TaskStatus.Outdated",
	"Volume.UnnamedOf", "Volume.UnnamedAt",
	/* A point needs the room of a whole copy. */
	"NodeUsage.HasPool",
	/* The clocks tell whether a backup is of data that was undone. */
	"Volume.BackEpoch", "Volume.BackIndex", "BackupSeries.GoodEpoch",
	"BackupSeries.GoodIndex",
	/* A recovery takes the latest backup, as in 0.4.0. */
	"BackupSeries.GoodRun", "BackupSeries.PassedOver", "BackupSeries.Unwanted",
	/* Each problem is listed and reported separately. */
	"Cluster.Acknowledged", "Notice.CauseKey", "Notice.Effect",
	/* The stack keeps no variables. */
	"StackUndo.Variables",
	/* That node's DNS answers as before. */
	"Node.Hostname", "Service.Stack", "Task.IsStarting",
	/* A standby takes over although the backup is newer. */
	"BackupSeries.GoodLineage",
	/* The job only lists backups, and no task waits for it. */
	"BackupSeries.DoubtedEpoch", "BackupJob.Inquires",
	/* It holds up no rollback for an unnamed volume. */
	"Service.PreviousNeverRan", "Service.NeverRan", "Revision.NeverRan",
};

/* Added by 0.6.0, each below its reason. */
static const char *const of_0_6[] = {
	/* The setting is refused until all nodes have 0.6.0. */
	"Settings.Encryption", "Examine.IsEncrypted",
	/* After "down", the registry is asked again. */
	"Cluster.FormerImages",
	/* Such a node refuses connections while a task is replaced. */
	"Service.MayHold", "Task.IsAwaited",
	/* Writes are not tracked, and a late first sync is no problem. */
	"VolumeOrder.MayTrack", "VolumeOrder.MaxLossMs", "StandbyStatus.IsLate",
	"StandbyStatus.Method", "StandbyStatus.MethodWhy",
	"VolumeReport.MissedWrite",
	/* Such a node accepts visitors even if it reaches no task. */
	"ChecksOrders.OthersServe",
	/* The restore point is a new copy. */
	"Snapshot.BaseID",
	/* Each task gets a new container, as before. */
	"Task.Origin", "Service.MovingRestarts",
	/* The conflict is not listed as a problem. */
	"TaskStatus.Conflict",
	/* Its proxy's answers fail no update. */
	"RouteTraffic.Watch", "ProxyWatches.Stacks",
	/* The container's ID is its host name, which the slot then adopts. */
	"Service.Hostnames", "Task.Hostname", "TaskStatus.Hostname",
	/* Without a code, the text is translated: core/model/reason/old.h. */
	"TaskStatus.Reason", "TaskStatus.Awaited", "UpdateStatus.Reason",
	"UpdateStatus.Awaited", "UpdateStatus.Waits", "UpdateStatus.FailedTask",
	"UpdateStatus.Failure", "NodeStatus.Reason", "BackupSeries.Reason",
	"BackupJob.Reason", "Move.Reason", "AddressStatus.Code",
	"ProxyStatus.Reason", "VolumeWork.Reason", "StandbyStatus.Reason",
	/* The failure of a detached backup is no problem, as in 0.5.0. */
	"BackupSeries.Unseen", "BackupJob.Detached",
	/* A warning or a question is left out, or a change does not wait. */
	"TaskStatus.Layer", "Service.IsStep", "Service.Origin",
	/* Tasks stay on a host that reboots or shuts down, as in 0.5.0. */
	"Node.Maintenance", "UpkeepOrders.Shutdown", "UpkeepReports.ShutsDown",
	/* It finishes such a move like any other. No move skips its check
	 * while a manager has an earlier release. */
	"Move.Cause", "Move.SkipsCheck", "VolumeNews.Cause",
	/* It refuses to promote a copy that is already live, as it always did. */
	"VolumeNews.Epoch",
};

/* Added by 0.7.0, each below its reason. */
static const char *const of_0_7[] = {
	/* A deployment does not report the requests that it has cut off. */
	"ProxyNews.Cuts", "CutRequests.TaskID", "CutRequests.Count",
	/* A host is drained although a program blocks its shutdown. */
	"UpkeepOrder.AwaitsTurn", "UpkeepReport.Inhibition",
	/* A command then does not wait for the first check of a new route. */
	"Task.RoutedAt",
	/* An earlier leader sends a paragraph for each loss. */
	"Notice.NextStep", "Notice.Incident",
	/* An earlier node keeps old images, and gives a copy more room. */
	"ImageOrders.Expendable", "Heartbeat.Expendable", "LoadOrders.Optional",
	/* An earlier leader deletes copies without a comparison. */
	"VolumeCopy.Comparison", "VolumeCopy.DamagedFile",
	"VolumeFact.Comparison", "VolumeFact.DamagedFile",
	/* An earlier leader fails over, and reports the loss. */
	"StandbyStatus.MissedLastSync",
	/* An earlier standby gives the long lease. */
	"VolumeOrder.AllowsShortLease",
	/* An earlier leader takes all snapshots of a backup under its run. */
	"BackupJob.Repeats", "BackupJob.AttemptID", "BackupJob.Group",
	/* Such a leader does not compare DNS records with the hosts. */
	"Cluster.PublicDNS", "HostAddresses.All",
	/* Its proxy closes without first failing its health check. */
	"Node.LeavesUntil", "ProxyStatus.HasBalancer", "ProxyStatus.HasLeft",
	"ProxyStatus.IsLeaving", "ProxyWatches.LeaveMs", "ProxyWatches.IsInDNS",
	/* Its proxy calls from the host's address. */
	"Cluster.PrefersIngress", "ProxySettings.UsesIngress",
	/* A task fails if its anonymous mount was removed, as in 0.6.0. */
	"TaskStatus.UnnamedByMount", "Volume.UnnamedByMount",
	/* A restored anonymous volume does not return to its service. */
	"BackupSeries.UnnamedOf", "BackupSeries.UnnamedAt",
	"BackupSeries.UnnamedByMount",
	/* depends_on applies as in 0.6.0. */
	"Task.FollowsOutage", "Service.IgnoredDepends",
	"StackService.IgnoredDepends",
	"",
	/* Without them, a failed deployment is judged with fewer facts, and is
	 * given ten minutes. */
	"TaskStatus.ListenedAt", "RouteWatch.RootIsCutOff",
	"ProxyNews.Unavailable", "StackEntry.Timeout",
	/* It downgrades all services in any rollback. */
	"StackEntry.Kept",
	/* It keeps the volumes as they are, also in a rollback. */
	"Service.Renewal",
};

/* Earlier releases refuse an object or message with an unknown word. */
static const char *const words[] = {
	"bind volume tmpfs npipe cluster image",
	"none on-failure any",
	"pause continue rollback",
	"stop-first start-first",
	"vip dnsrr",
	"tcp udp sctp",
	"ingress host",
	"no on-failure always unless-stopped",
	"worker manager",
	"there up draining",
	/* Items of later types go only to nodes with a proxy. */
	("cluster node service task network receipt registry secret config "
	 "content volume move stack receiver backup job certificate issuer "
	 "address rollout entry point fill drill user audit load"),
	"active pause drain",
	"unknown down ready disconnected",
	"unknown unreachable reachable",
	("updating paused completed rollback_started rollback_paused "
	 "rollback_completed"),
	("new allocated pending assigned accepted preparing ready starting "
	 "running complete shutdown failed rejected remove orphaned"),
	/* 0.1.0 has no doctor-check and 0.2.0 examine: each gets its own. */
	("hello done enroll renew enrolled raft raft-join raft-gone leave "
	 "request reply request-gone session heartbeat statuses settings assign "
	 "session-lost logs log-piece logs-stop relay heard more applied "
	 "doctor-check examine findings attach challenge claim"),
	/* 0.3.0 */
	"acme internal user",
	"adding added removing",
	"auto internal off passthrough",
	"backup restore list",
	"copy standby takeover",
	"copying stopping committed done failed",
	"http h2c https",
	/* upgrade_needs() knows the last three. */
	"json slack ntfy google-chat discord teams",
	/* "point" and the verbs from "fill" on are only for nodes with 0.4.0,
	 * and "compare" for those with 0.7.0. */
	"live incoming former deleted standby still point",
	("make mark retire revive drop guard unguard seal unseal offer "
	 "receive pull keep standby still fill swap unfill compare"),
	"move empty abandon promote failover restore",
	"nearly full full",
	"new found arriving there",
	"new open over",
	"pause stop live",
	"plain device shared folder",
	("preparing ready closing draining restarting on-trial installing "
	 "returning done skipped failed"),
	"queued before capture restic after commit arrive ended",
	"ready under-way done skipped failed",
	"round-robin source-hash local",
	"running done stopped",
	/* The last one needs a stop, and so all managers of 0.4.0. */
	"running succeeded failed timed-out replaced skipped missed stopped",
	"state image volume",
	"unable starting last-resort ready",
	"upgrade reboot",
	"wait prepare restart install forget dismiss",
};

/* clang-format on */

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
name_of(const struct type *t, const struct field *f, struct arena *a)
{
	return arena_printf(a, "%s.%s", t->name, f->name);
}

static uint32_t
last_tag(const struct type *t, struct arena *a)
{
	uint32_t last = 0;

	for (uint32_t i = 0; i < t->field_count; i++)
		if (t->fields[i].tag > last &&
		    IS_IN(last_fields, name_of(t, &t->fields[i], a)))
			last = t->fields[i].tag;
	return last;
}

static const char *
words_of(const struct enum_names *names, struct arena *a)
{
	const char *all = names->names[1];

	for (uint32_t i = 2; i < names->count; i++)
		all = arena_printf(a, "%s %s", all, names->names[i]);
	return all;
}

/* Appends the fields that have no decision in t and the tables below it. */
static void
find_undecided(const struct type *t, struct buf *out)
{
	owned(arena_fini) struct arena a = { 0 };
	uint32_t last = last_tag(t, &a);

	for (uint32_t i = 0; i < t->field_count; i++) {
		const struct field *f = &t->fields[i];
		const char *name = name_of(t, f, &a);

		if (field_since(f) >= RELEASE_0_4 || IS_IN(of_0_4, name) ||
		    IS_IN(of_0_5, name) || IS_IN(of_0_6, name) ||
		    IS_IN(of_0_7, name))
			continue;
		if (f->tag > last && field_since(f) == RELEASE_0_1 &&
		    !IS_IN(of_0_2, name) && !IS_IN(of_0_3, name))
			buf_printf(out, "%s ", name);
		else if (f->kind == FIELD_ENUM &&
			 !IS_IN(words, words_of(f->names, &a)))
			buf_printf(out, "the words of %s ", name);
		else if (f->type != NULL)
			find_undecided(f->type, out);
	}
}

T(each_field_has_a_decision)
{
	owned(buf_fini) struct buf undecided = { 0 };

	for (enum object_type t = OBJECT_CLUSTER; t <= OBJECT_ROLLOUT; t++)
		find_undecided(object_table(t), &undecided);
	find_undecided(&message_type, &undecided);
	feature_each (f, report)
		find_undecided((*f)->report, &undecided);
	feature_each (f, orders)
		find_undecided((*f)->orders, &undecided);
	find_undecided(&net_item_type, &undecided);
	EQ_STR(buf_cstr(&undecided), "");
}

T(each_type_names_the_release_that_brought_it)
{
	for (enum object_type t = OBJECT_REGISTRY; t < OBJECT_TYPE_COUNT; t++)
		EQ(object_traits(t)->since, t <= OBJECT_CONTENT	  ? RELEASE_0_2
					    : t <= OBJECT_ROLLOUT ? RELEASE_0_3
					    : t <= OBJECT_AUDIT	  ? RELEASE_0_4
								: RELEASE_0_5);
}

T(a_field_without_a_decision_is_found)
{
	static const struct field fields[] = {
		{ .name = "Options", .tag = 2 },
		{ .name = "Marked",
		  .tag = 3,
		  .flags = FIELD_SINCE(RELEASE_THIS) },
		{ .name = "Added", .tag = 4 },
	};
	owned(buf_fini) struct buf undecided = { 0 };

	find_undecided(&(struct type){ "Driver", 0, fields, ARRAY_LEN(fields) },
		       &undecided);
	EQ_STR(buf_cstr(&undecided), "Driver.Added ");
}
