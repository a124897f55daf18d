/*
 * network.c - the networks of this node. Sends what the view wants to the
 * kernel, and reports the kernel's progress to the agent, whose tasks wait for
 * it, and to the managers.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"
#include "core/overlay/names.h"

#define FACTS_PER_MS 8 /* of the pause that an order earns */
#define PAUSE_MAX_MS 100
#define CREDIT_MS 1000 /* of pauses that need not be taken */

/* A node may join one cluster after another. Each has a new view, which counts
 * its generations from one. Generations for the kernel always increase. */
uint64_t
network_generation(const struct node *n)
{
	check(n->network.view != NULL);
	return view_generation(n->network.view);
}

/* Returns true if the cluster removed this node and its tasks have ended. */
static bool
is_out(const struct node *n)
{
	return n->member.removed && agent_is_empty(n->agent);
}

bool
network_is_known(const struct node *n)
{
	return session_has_set(n) || is_out(n);
}

/* Returns true once the view is complete and the agent has added the running
 * tasks. Until then the kernel's networks are not changed. */
static bool
may_speak(const struct node *n)
{
	return n->network.view != NULL && n->work.scanned &&
	       network_is_known(n);
}

static struct network_wanted *
make_wanted(struct node *n)
{
	struct network_wanted *w = arena_alloc(&n->step.arena, sizeof(*w));
	struct fact_changes *c = arena_alloc(&n->step.arena, sizeof(*c));

	w->facts = view_facts(n->network.view, &w->fact_count);
	w->changes = view_changes(n->network.view, c) ? c : NULL;
	w->generation = n->network.base + view_generation(n->network.view);
	return w;
}

/* The cost of an order is proportional to the size of the view. A long run of
 * changes is therefore sent in batches that grow with the view, so that its
 * cost is linear in its length. A few changes are sent immediately. */
static uint64_t
rested_ms(const struct node *n)
{
	return max_u64(n->network.paid_ms, CREDIT_MS) - CREDIT_MS;
}

/*
 * Sends one order per step, whatever changed. Computing the DNS names of a
 * large cluster takes long. After a small change that concerns no local task,
 * they are sent in the next step, after the kernel's changes.
 */
void
network_step(struct node *n)
{
	struct network_wanted *w = NULL;
	struct names *names = NULL;

	n->network.is_resting = false;
	if (n->network.view != NULL)
		view_tick(n->network.view, n->now.mono_ms);
	if (may_speak(n) && is_out(n) && !view_is_empty(n->network.view))
		view_clear(n->network.view);
	if (may_speak(n) && view_changed(n->network.view)) {
		n->network.is_resting = n->now.mono_ms < rested_ms(n);
		if (n->network.is_resting)
			return;
		alive_check_doubted(n);
		w = make_wanted(n);
		n->network.paid_ms =
			max_u64(n->network.paid_ms, n->now.mono_ms) +
			min_u64(w->fact_count / FACTS_PER_MS, PAUSE_MAX_MS);
	}
	n->network.names_owed =
		!n->network.names_owed && w != NULL && w->changes != NULL;
	if (may_speak(n) && !n->network.names_owed)
		names = view_names(n->network.view);
	if (names != NULL)
		effect_add(n, EFFECT_NAMES)->names = names;
	if (w == NULL)
		return;
	effect_add(n, EFFECT_NETWORK)->network = w;
	agent_networks(n->agent, n->now);
	work_drain(n);
	network_cache_later(n);
}

uint64_t
network_deadline(const struct node *n)
{
	if (n->network.is_resting)
		return rested_ms(n);
	if (n->network.names_owed)
		return n->now.mono_ms;
	return n->network.view != NULL ? view_deadline(n->network.view)
				       : UINT64_MAX;
}

void
network_load_mtu(struct node *n, const char *text)
{
	uint64_t mtu;

	if (str_to_u64(text, &mtu) && mtu <= UINT32_MAX)
		n->host.path_mtu = (uint32_t)mtu;
}

/* Stores the path MTU. Without that, a restart would report the device's MTU
 * until the path is measured again, and the networks would be changed twice on
 * all nodes. */
static bool
take_mtu(struct node *n, uint32_t mtu)
{
	char text[24];

	if (mtu == 0 || mtu == n->host.path_mtu || n->node_id[0] == '\0')
		return false;
	n->host.path_mtu = mtu;
	snprintf(text, sizeof(text), "%u", mtu);
	disk_identity(n, ROW_PATH_MTU, text, strlen(text));
	return true;
}

void
network_report(struct node *n, const struct network_progress *progress)
{
	struct network_progress of_view = *progress;
	bool changed = take_mtu(n, progress->path_mtu);

	if (changed || n->host.esp_epoch != progress->esp_epoch) {
		n->host.esp_epoch = progress->esp_epoch;
		describe_addresses(n);
	}
	/* The report is about an earlier cluster, or from before this one. */
	if (n->network.view == NULL || progress->generation <= n->network.base)
		return;
	of_view.generation -= n->network.base;
	check(of_view.generation <= view_generation(n->network.view));
	n->network.kernel_generation = of_view.generation;
	n->network.paths_tested = progress->tested;
	view_cut(n->network.view, progress->cut, progress->cut_count);
	view_flaws(n->network.view, progress->flaws, progress->flaw_count);
	agent_plugged(n->agent, &of_view, n->now);
	work_drain(n);
	session_applied(n, of_view.generation);
}

/* Removes all networks. The view is gone, or is freed next. */
void
network_end(struct node *n)
{
	struct network_wanted *w = arena_alloc(&n->step.arena, sizeof(*w));

	n->network.base +=
		(n->network.view != NULL ? view_generation(n->network.view)
					 : 0) +
		1;
	w->generation = n->network.base;
	n->network.names_owed = n->network.paths_tested = false;
	effect_add(n, EFFECT_NAMES)->names = names_new(NULL, 0, NULL, NULL, 0);
	effect_add(n, EFFECT_NETWORK)->network = w;
}
