/* alias_test.c - the names by which users know generated volumes. */
#include "core/manager/homes/alias.h"

#include "core/model/stack/protect.h"
#include "core/model/volumes.h"
#include "test/unit/core/manager/cluster.h"

#define OLD "shop_db.1.data-0000000a"
#define NEW "shop_db.1.data-0000000b"

/* An empty node means that the volume was deleted. */
static void
put_volume(struct cluster_test *c, const char *name, const char *at,
	   const char *node)
{
	struct volume_object *o = object_new(OBJECT_VOLUME);
	struct arena *a = object_arena(o);

	o->head.id = o->name = arena_strdup(a, name);
	o->kind = VOLUME_PLAIN;
	o->node_id = node;
	o->unnamed_at = at;
	o->labels = kvs_with(&o->labels, a, LABEL_PROTECT_STACK, "shop");
	ct_put(c, o, TX_ANY);
}

T(generated_names_become_aliases_unless_they_are_literal)
{
	static const char *const rows[][2] = {
		{ "promote shop_data.dir.", "promote shop:./data." },
		{ "shop_db.data-dc2e5087.dir, " OLD,
		  "shop:./db.data, shop_db:/var/data" },
		{ "shop_db.2.data-0000000a is", "shop_db.2:/var/data is" },
		{ "--accept data:shop_data.dir", "--accept data:shop:./data" },
		{ "\"a\\nshop_data.dir\"", "\"a\\nshop:./data\"" },
		{ "{\"Name\":\"shop_data.dir\"}" },
		{ "\"mount \\\"shop_data.dir\\\" there\"" },
		{ "/volumes/shop_data.dir src=shop_data.dir" },
		{ "myshop_data.dir shop_data.dirs shop_absent.dir \\" },
		{ "shop_db.1.b-0000000a has a path that needs quotes" },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct cluster_test c;

	ct_init(&c, 0);
	put_volume(&c, "shop_data.dir", NULL, "n");
	put_volume(&c, "shop_db.data-dc2e5087.dir", NULL, "n");
	put_volume(&c, OLD, "/var/data", "n");
	put_volume(&c, "shop_db.2.data-0000000a", "/var/data", "n");
	put_volume(&c, "shop_db.1.b-0000000a", "/a;b", "n");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_STR(alias_text(c.state, rows[i][0], &a),
		       rows[i][1] ?: rows[i][0]);
	EQ_STR(alias_resolve(c.state, "shop:./data", &a), "shop_data.dir");
	EQ_STR(alias_resolve(c.state, "shop:./absent", &a), "shop:./absent");
	OK(alias_text(c.state, NULL, &a) == NULL);
	ct_fini(&c);
}

T(an_alias_never_means_two_volumes)
{
	owned(arena_fini) struct arena a = { 0 };
	struct cluster_test c;

	ct_init(&c, 0);
	put_volume(&c, OLD, "/data", "");
	EQ_STR(alias_text(c.state, OLD, &a), "shop_db:/data");
	put_volume(&c, NEW, "/data", "n");
	EQ_STR(alias_text(c.state, OLD " " NEW, &a), OLD " shop_db:/data");
	put_volume(&c, OLD, "/data", "n");
	EQ_STR(alias_text(c.state, OLD " " NEW, &a), OLD " " NEW);
	EQ_STR(alias_resolve(c.state, "shop_db:/data", &a), "shop_db:/data");
	ct_fini(&c);
}
