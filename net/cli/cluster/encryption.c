/* encryption.c - see encryption.h. */
#include "net/cli/cluster/encryption.h"

#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/cluster/pairs.h"
#include "net/cli/tree.h"

const char *
encryption_setting(const json_t *swarm, struct arena *a)
{
	const json_t *value = json_object_get(tree_get(swarm, "Spec.Labels"),
					      LABEL_ENCRYPTION);

	return arena_strdup(a, str_or(json_string_value(value), ""));
}

static bool
turns_on(const struct parsed *p)
{
	const char *word = flag_str(p, "encryption");

	return flag_given(p, "encryption") &&
	       (str_eq(word, "on") || str_eq(word, "auto"));
}

/* Returns whether all pairs of nodes pass the test, and prints the reason if
 * not. */
static bool
pairs_pass(struct cli *cli, enum pairs_goal goal)
{
	json_auto_t *faults = NULL;
	bool is_blocked = false;
	struct err e;

	(void)fflush(cli->out);
	if (pairs_test(cli, goal, &faults, &e) < 0) {
		(void)cli_fail_err(cli, &e);
		return false;
	}
	for (size_t i = 0; i < json_array_size(faults); i++) {
		pairs_print_fault(cli, json_array_get(faults, i));
		is_blocked |=
			pairs_fault_is_blocking(json_array_get(faults, i));
	}
	if (is_blocked)
		pairs_print_rules(cli, NULL);
	return json_array_size(faults) == 0;
}

int
encryption_check_hosts(struct cli *cli, const struct parsed *p)
{
	if (!turns_on(p))
		return CLI_OK;
	fputs("Testing whether all hosts can encrypt their traffic...\n",
	      cli->out);
	return pairs_pass(cli, PAIRS_COULD_ENCRYPT)
		       ? CLI_OK
		       : cli_fail(cli, "Nothing was changed, because not all "
				       "hosts passed the test.");
}

static int
set_to(struct cli *cli, const char *word, struct err *e)
{
	json_auto_t *swarm = NULL;
	const int r = cli_get(cli, "/swarm", &swarm, e);

	if (r < 0)
		return r;
	json_object_set_new(tree_get(swarm, "Spec.Labels"), LABEL_ENCRYPTION,
			    json_string(word));
	return cluster_update(cli, swarm, NULL, e);
}

/* The leader keeps encrypted traffic encrypted if the setting is just removed.
 */
static int
restore(struct cli *cli, const char *earlier, struct err *e)
{
	const int r = set_to(cli, str_or(earlier, "off"), e);

	return r == 0 && str_empty(earlier) ? set_to(cli, "", e) : r;
}

int
encryption_confirm(struct cli *cli, const struct parsed *p, const char *earlier)
{
	struct err e;

	if (!turns_on(p) || !str_eq(pairs_traffic(cli), "encrypted"))
		return CLI_OK;
	if (pairs_pass(cli, PAIRS_AS_THEY_ARE)) {
		fputs("Traffic between all hosts is encrypted.\n", cli->out);
		return CLI_OK;
	}
	if (restore(cli, earlier, &e) < 0)
		return cli_fail(cli,
				"Encrypted traffic is not getting through, and "
				"the setting could not be restored: %s\n"
				"Run \"swarm update --encryption %s\".",
				e.msg, str_or(earlier, "off"));
	return cli_fail(cli,
			"Encrypted traffic is not getting through between all "
			"hosts, so --encryption was reset to \"%s\".",
			str_or(earlier, "off"));
}
