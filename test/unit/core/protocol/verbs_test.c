/* verbs_test.c - which order a node takes for which copy. */
#include "core/protocol/volume/verbs.h"
#include "test/t.h"

#define ID "aaaaaaaaaaaaaaaaaaaaaaaaa"

static struct volume_order
complete_order(int verb, int role)
{
	return (struct volume_order){
		verb, "db", role, ID, 1, ID, 2, .move = ID
	};
}

/* The columns: none, live, incoming, former, deleted, standby, still, point. */
static const char *const applies[VOLUME_VERBS + 1] = {
	/* clang-format off */
	[0] =              "........",
	[VOLUME_MAKE] =    ".x......",
	[VOLUME_MARK] =    ".x......",
	[VOLUME_RETIRE] =  ".xx..x..",
	[VOLUME_REVIVE] =  "...x....",
	[VOLUME_DROP] =    "..xxxxxx",
	[VOLUME_GUARD] =   ".x......",
	[VOLUME_UNGUARD] = ".x......",
	[VOLUME_SEAL] =    ".x...x..",
	[VOLUME_UNSEAL] =  ".x...x..",
	[VOLUME_OFFER] =   ".x.x....",
	[VOLUME_RECEIVE] = "...x....",
	[VOLUME_PULL] =    "x.......",
	[VOLUME_KEEP] =    "x.......",
	[VOLUME_STANDBY] = "x.......",
	[VOLUME_STILL] =   "xx.....x",
	[VOLUME_FILL] =    "x.xx...x",
	[VOLUME_SWAP] =    "x.......",
	[VOLUME_UNFILL] =  "x..x...x",
	[VOLUME_COMPARE] = "...x.x..",
	[VOLUME_DROP_ASIDE] = "x.......",
	[VOLUME_VERBS] =   "........", /* of a later release */
	/* clang-format on */
};

T(each_verb_applies_to_its_roles_alone)
{
	for (int verb = 0; verb <= VOLUME_VERBS; verb++) {
		char got[COPY_ROLES + 1] = "";

		for (int role = 0; role < COPY_ROLES; role++) {
			const struct volume_order o =
				complete_order(verb, role);

			got[role] = order_is_valid(&o) ? 'x' : '.';
		}
		EQ_STR(got, applies[verb]);
	}
}

T(an_order_needs_its_fields_and_no_text_leaves_its_folder)
{
	struct volume_order o = complete_order(VOLUME_REVIVE, COPY_FORMER);

	o.name = "../db";
	OK(!order_is_valid(&o));
	o = complete_order(VOLUME_RETIRE, COPY_LIVE);
	o.name = NULL;
	OK(!order_is_valid(&o));
	o.role = COPY_INCOMING;
	OK(order_is_valid(&o));
	o.move = "../" ID;
	OK(!order_is_valid(&o));
	o = complete_order(VOLUME_RECEIVE, COPY_FORMER);
	o.move = NULL;
	OK(!order_is_valid(&o));
	o = complete_order(VOLUME_MARK, COPY_LIVE);
	o.epoch = 0;
	OK(!order_is_valid(&o));
}
