/* traffic.c - traffic between hosts that is unencrypted, or that has stopped
 * because a host cannot encrypt. */
#include "core/manager/traffic.h"

#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/manager/upgrade.h"
#include "core/model/host/encryption.h"

#define OR_OPT_OUT "; or accept unencrypted traffic: " ENCRYPTION_OPT_OUT

static const struct node_object *
find_unready_node(const struct state *s)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (n->status.state != NODE_READY)
			return n;
	return NULL;
}

bool
find_traffic_unencrypted(const struct search *s, const void *object,
			 struct problem *ret)
{
	const struct state *state = s->env->state;
	const struct node_object *absent = find_unready_node(state);
	const struct cluster *c = object;
	const char *why =
		"the cluster is testing whether all hosts can encrypt";
	struct err e;

	if (!traffic_is_inherited(state))
		return false;
	ret->remedy = "wait for the test" OR_OPT_OUT;
	if (!str_empty(c->encryption_obstacle)) {
		why = arena_printf(s->a, "%s, because %s",
				   c->encryption_was_undone
					   ? "encryption was turned off again"
					   : "encryption cannot be turned on",
				   c->encryption_obstacle);
		ret->remedy = "fix what \"swarm doctor --encryption\" finds, "
			      "then run: " ENCRYPTION_REMEDY OR_OPT_OUT;
	} else if (upgrade_check(state, RELEASE_0_8, &e) < 0) {
		why = "encryption is turned on once the upgrade is finished";
		ret->remedy = "upgrade all hosts, then run: swarm upgrade "
			      "finish" OR_OPT_OUT;
	} else if (absent != NULL) {
		why = arena_printf(s->a, "%s cannot be tested while it is down",
				   problem_host_name(s, absent->head.id));
		ret->remedy = "start that host, or remove it with \"swarm node "
			      "rm\"" OR_OPT_OUT;
	}
	ret->cause = arena_printf(s->a, ENCRYPTION_EXPOSED_TEXT ": %s", why);
	return true;
}

static bool
has_ingress(const struct state *s)
{
	state_each (struct network, o, s, OBJECT_NETWORK)
		if (o->ingress)
			return true;
	return false;
}

/* A node has an epoch once it encrypts a network, and all nodes are on the
 * ingress network. */
bool
find_encryption_failed(const struct search *s, const void *object,
		       struct problem *ret)
{
	const struct state *state = s->env->state;
	struct name_list hosts = { 0 };

	(void)object;
	if (traffic_of(state) != TRAFFIC_ENCRYPTED || !has_ingress(state))
		return false;
	state_each (struct node_object, n, state, OBJECT_NODE)
		if (n->status.state == NODE_READY && n->esp_epoch == 0)
			name_list_add(&hosts, s->a,
				      problem_host_name(s, n->head.id));
	if (hosts.count == 0)
		return false;
	ret->cause = arena_printf(
		s->a,
		"the cluster encrypts its traffic, but encryption is not set "
		"up on %s, so overlay networks do not work there",
		name_list_text(&hosts, s->a));
	ret->remedy = "fix what \"swarm doctor --encryption\" finds" OR_OPT_OUT;
	return true;
}

bool
find_route_unencrypted(const struct search *s, const void *object,
		       struct problem *ret)
{
	const struct service *service = object;

	if (!traffic_bypasses(s->env->state, &service->spec))
		return false;
	ret->cause = "it uses the host's network, so the proxies send its "
		     "requests between public addresses unencrypted";
	ret->remedy = TRAFFIC_BYPASS_REMEDY;
	return true;
}
