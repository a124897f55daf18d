/* locate_test.c - a manager's refusal gets the places in the files. */
#include "core/compose/compose.h"
#include "test/t.h"

static const char text[] = "services:\n"
			   "  web:\n"
			   "    image: a\n"
			   "  web_1:\n"
			   "    image: a\n"
			   "networks:\n"
			   "  out: {external: true}\n"
			   "  old: {external: {name: older}}\n"
			   "secrets:\n"
			   "  key: {name: own}\n";

T(lines_name_the_place_of_their_object)
{
	static struct {
		struct stack_problem said[3];
		const char *want; /* NULL: nothing was found */
	} rows[] = {
		{ { { "service", "shop_web", "taken" } },
		  "f.yml:2: services.web: taken" },
		{ { { "service", "shop_web_1", "a: b" } },
		  "f.yml:4: services.web_1: a: b" },
		{ { { "network", "out", "gone" },
		    { "network", "older", "gone" },
		    { "network", "shop_default", "full" } },
		  "f.yml:7: networks.out: gone\nf.yml:8: networks.old: gone\n"
		  "network shop_default: full" },
		{ { { "secret", "own", "large" } },
		  "f.yml:10: secrets.key: large" },
		{ { { "service", "web", "taken" } }, NULL },
		{ { { "service", "shopweb", "taken" } }, NULL },
		{ { { "service", "", "" } }, NULL },
		{ { { "config", "shop_web", "large" } }, NULL },
	};
	struct arena a;
	struct doc *d;
	struct err e;

	arena_init(&a);
	EQ(doc_read("f.yml", text, sizeof(text) - 1, &a, &d, &e), 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct stack_refusal r = { .problems.v = rows[i].said };

		r.problems.count = rows[i].said[1].type != NULL ? 3 : 1;
		T_ROW(rows[i].said[0].name);
		e = (struct err){ .msg = "before" };
		EQ(compose_locate(d, "shop", &r, &e), rows[i].want != NULL);
		EQ_STR(e.msg, rows[i].want != NULL ? rows[i].want : "before");
	}
	arena_fini(&a);
}
