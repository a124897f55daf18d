/*
 * route_fuzz.c - any bytes as a route, as each of its texts, and as a file of
 * users. No character with which they could leave their word may reach
 * HAProxy's configuration, and the map keeps two words in each line.
 */
#include <string.h>

#include "core/base/check.h"
#include "test/unit/core/proxy/world.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static void
check_files(const struct kvs *files)
{
	const char *own = strstr(kvs_get(files, "haproxy.cfg"), " web.");
	const char *map = kvs_get(files, PROXY_MAP);

	check(own != NULL && strpbrk(own, "#\"\r<") == NULL);
	while (*map != '\0') {
		map += strcspn(map, " \t\n;\\#");
		check(*map == ' ');
		map += 1 + strcspn(map + 1, " \t\n;\\#");
		check(*map == '\n');
		map++;
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *s = arena_strndup(&a, (const char *)p, len);
	struct kv name = { s, "x" }, value = { "x", s }, page = { "404", "x" };
	struct route_maintenance rest = { "good", { &s, 1 }, .page = "x" };
	struct route_spec all[] = {
		{ 0 },
		{ 0 },
		{ "good", .port = 80 },
		{ "a", s, 80, .strip = true },
		{ "b", .redirect = s },
		{ "c", .port = 80, .allow = { &s, 1 } },
		{ "d", .port = 80, .headers = { &name, 1 } },
		{ "e", .port = 80, .headers = { &value, 1 } },
		{ "f", .port = 80, .forward = s },
		{ "i", .redirect_path = s },
		{ "j", .port = 80, .deny = { &s, 1 }, .rate_limit = "1/s" },
		{ "k", .port = 80, .rate_limit = s },
		{ "l", .port = 80, .error_pages = { &page, 1 } },
		{ "g", .port = 80, .users = "x" },
		{ "h", .port = 80, .forward = "http://web",
		  .forward_headers = { &s, 1 } },
	};
	owned(world_fini) struct world w;
	struct kvs files;
	struct err e;

	world_init(&w);
	(void)route_read(s, &a, &all[0], &e);
	(void)model_json_read(&route_spec_type, s, strlen(s), &a, &all[1], &e);
	route_normalize(&all[1], &a);
	(void)route_users_read((struct bytes){ p, len }, &a, &files, &e);
	w.web.routes = (struct route_specs){ all, ARRAY_LEN(all) };
	w.settings.shared.users = (struct kvs){ &value, 1 };
	w.settings.shared.pages = w.settings.shared.users;
	w.settings.maintenances = (struct route_maintenances){ &rest, 1 };
	w.t = world_table(&w);
	if (w.t == NULL)
		return 0;
	files = proxy_files(w.t, &world_host, &a);
	check_files(&files);
	return 0;
}
