/* secret_test.c - secrets and configs: their requests, the services that use
 * them, and what happens to their contents. */
#include "test/unit/core/api/world.h"

#define WORLD "d29ybGQ=" /* base64 */
#define HELLO "aGVsbG8="
#define BAD "e3tub3N1Y2h9fQ==" /* {{nosuch}} */
#define GOLANG "\"Templating\":{\"Name\":\"golang\"}"
#define REF(id, name, file)                                                    \
	"{\"SecretID\":\"" id "\",\"SecretName\":\"" name "\"" file "}"
#define FILE_AS(target) ",\"File\":{\"Name\":\"" target "\"}"
#define SERVICE(name, refs)                                                    \
	"{\"Name\":\"" name "\",\"TaskTemplate\":{\"ContainerSpec\":{"         \
	"\"Image\":\"x\"," refs "}}}"
#define SECRETS(refs) "\"Secrets\":[" refs "]"

/* Returns the description of a secret whose data has len bytes. */
static const char *
sized(struct world *w, const char *name, size_t len)
{
	struct buf b = { 0 };
	const char *body;

	buf_printf(&b, "{\"Name\":\"%s\",\"Data\":\"", name);
	for (size_t i = 0; i + 2 < len; i += 3)
		buf_puts(&b, "YWFh");
	if (len % 3 != 0)
		buf_puts(&b, len % 3 == 1 ? "YQ==" : "YWE=");
	buf_puts(&b, "\"}");
	body = arena_strdup(&w->arena, buf_cstr(&b));
	buf_fini(&b);
	return body;
}

T(secrets_are_created_and_shown_without_their_data)
{
	static const struct ask_row rows[] = {
		{ "GET", "/secrets", NULL, 200, "[]\n" },
		{ "POST", "/secrets/create",
		  "{\"Name\":\"db\",\"Labels\":{\"a\":\"b\"},\"Data\":\"" HELLO
		  "\"}",
		  201, "{\"ID\":\"" },
		{ "GET", "/secrets/db", NULL, 200,
		  "\"Spec\":{\"Name\":\"db\",\"Labels\":{\"a\":\"b\"}}}\n" },
		{ "GET", "/secrets?filters={\"label\":[\"a=b\"]}", NULL, 200,
		  "\"Spec\":{\"Name\":\"db\",\"Labels\":{\"a\":\"b\"}}}]\n" },
		{ "GET", "/secrets?filters={\"label\":[\"a=c\"]}", NULL, 200,
		  "[]\n" },
		{ "GET", "/secrets?filters={\"name\":[\"d\"]}", NULL, 200,
		  "\"db\"" },
		{ "GET", "/secrets?filters={\"names\":[\"d\"]}", NULL, 200,
		  "[]\n" },
		{ "GET", "/secrets?filters={\"names\":[\"x\"],\"id\":[\"\"]}",
		  NULL, 200, "\"db\"" },
		{ "GET", "/secrets?filters={\"x\":[\"d\"]}", NULL, 400,
		  "invalid filter 'x'" },
		{ "GET", "/secrets/nosuch", NULL, 404,
		  "secret nosuch not found" },
		{ "GET", "/configs/db", NULL, 404, "config db not found" },
		{ "DELETE", "/secrets/db", NULL, 204, "" },
		{ "DELETE", "/secrets/db", NULL, 404, "secret db not found" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(configs_are_shown_with_their_data)
{
	static const struct ask_row rows[] = {
		{ "POST", "/configs/create",
		  "{\"Name\":\"app.conf\",\"Data\":\"" HELLO "\"}", 201,
		  "{\"ID\":\"" },
		{ "GET", "/configs/app.conf", NULL, 200,
		  "\"Spec\":{\"Name\":\"app.conf\",\"Labels\":{},\"Data\":"
		  "\"" HELLO "\"}}\n" },
		{ "GET", "/configs", NULL, 200, "\"Data\":\"" HELLO "\"}}]\n" },
		{ "GET", "/secrets", NULL, 200, "[]\n" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(wrong_requests_are_refused_as_in_docker)
{
	static const struct ask_row rows[] = {
		{ "POST", "/secrets/create", "{\"Data\":\"" HELLO "\"}", 400,
		  "name must be provided" },
		{ "POST", "/secrets/create",
		  "{\"Name\":\"-a\",\"Data\":\"" HELLO "\"}", 400,
		  "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, "
		  "and the start and end character must be [a-zA-Z0-9]" },
		{ "POST", "/secrets/create", "{\"Name\":\"a\"}", 400,
		  "secret data must be larger than 0 and less than 512000 "
		  "bytes" },
		{ "POST", "/configs/create", "{\"Name\":\"a\"}", 400,
		  "config data must be larger than 0 and less than 1024000 "
		  "bytes" },
		{ "POST", "/secrets/create",
		  "{\"Name\":\"a\",\"Driver\":{\"Name\":\"vault\"}}", 501,
		  "--driver vault: secrets from external stores are not "
		  "supported" },
		{ "POST", "/secrets/create",
		  "{\"Name\":\"a\",\"Data\":\"" HELLO
		  "\",\"Templating\":{\"Name\":\"jinja\"}}",
		  400, "unrecognized template type \\\"jinja\\\"" },
		{ "POST", "/configs/create",
		  "{\"Name\":\"a\",\"Data\":\"" BAD "\"," GOLANG "}", 400,
		  "function \\\"nosuch\\\" not defined" },
		{ "POST", "/secrets/create",
		  "{\"Name\":\"a\",\"Data\":\"" BAD "\"," GOLANG "}", 400,
		  "its template is invalid in line 1, column 3" },
		{ "POST", "/secrets/create",
		  "{\"Name\":\"a\",\"Data\":\"" HELLO "\"}", 201, "" },
		{ "POST", "/secrets/create",
		  "{\"Name\":\"a\",\"Data\":\"" HELLO "\"}", 409,
		  "rpc error: code = AlreadyExists desc = secret a already "
		  "exists" },
		{ "POST", "/secrets/a/update?version=1", "{\"Name\":\"a\"}",
		  500, "update out of sequence" },
		{ "POST", "/secrets/a/update?version=2", "{\"Name\":\"b\"}",
		  400, "only updates to Labels and Data are allowed" },
		{ "POST", "/secrets/a/update?version=2",
		  "{\"Name\":\"a\",\"Labels\":{\"k\":\"v\"}}", 200, "" },
		{ "GET", "/secrets/a", NULL, 200, "{\"k\":\"v\"}" },
		{ "POST", "/secrets/a/update?version=3",
		  "{\"Name\":\"a\",\"Labels\":{\"k\":\"v\"}}", 200, "" },
		{ "GET", "/secrets/a", NULL, 200, "{\"Index\":3}" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	EQ(ask(&w, "POST", "/secrets/create", sized(&w, "b", 512000)), 400);
	EQ(ask(&w, "POST", "/secrets/create", sized(&w, "b", 511999)), 201);
	EQ(ask(&w, "POST", "/configs/create", sized(&w, "b", 1024000)), 400);
	EQ(ask(&w, "POST", "/configs/create", sized(&w, "b", 1023999)), 201);
	world_close(&w);
}

/* ---- services ----------------------------------------------------------- */

static void
make_secret(struct world *w, const char *name)
{
	EQ(ask(w, "POST", "/secrets/create",
	       arena_printf(&w->arena,
			    "{\"Name\":\"%s\",\"Data\":\"" HELLO "\"}", name)),
	   201);
}

static const struct content_owner *
secret(struct world *w, const char *name)
{
	const struct content_owner *o =
		state_named(w->state, OBJECT_SECRET, name);

	OK(o != NULL);
	return o;
}

/* Returns the only secret in a spec of the service. */
static const struct content_ref *
ref_of(const struct service_spec *spec)
{
	OK(spec != NULL && spec->task.container->secrets.count == 1);
	return &spec->task.container->secrets.v[0];
}

static int
update_secret(struct world *w, const char *name, const char *data)
{
	const struct content_owner *o = secret(w, name);

	return ask(w, "POST",
		   arena_printf(&w->arena, "/secrets/%s/update?version=%llu",
				name,
				(unsigned long long)o->head.version.index),
		   arena_printf(&w->arena, "{\"Name\":\"%s\",\"Data\":\"%s\"}",
				name, data));
}

T(references_are_checked_as_in_docker)
{
	static const struct ask_row rows[] = {
		{ "POST", "/services/create",
		  SERVICE("web", SECRETS(REF("", "nosuch", FILE_AS("a")))), 400,
		  "secret not found: nosuch" },
		{ "POST", "/services/create",
		  SERVICE("web", SECRETS(REF("", "x", FILE_AS("a")) "," REF(
					 "", "y", FILE_AS("a")))),
		  400, "secrets not found: x, y" },
		{ "POST", "/services/create",
		  SERVICE("web", SECRETS(REF("", "", FILE_AS("a")))), 400,
		  "malformed secret reference" },
		{ "POST", "/services/create",
		  SERVICE("web", SECRETS(REF("", "db", ""))), 400,
		  "malformed secret reference, no target provided" },
		{ "POST", "/services/create",
		  SERVICE("web", SECRETS(REF("", "db", FILE_AS("")))), 400,
		  "malformed file secret reference, invalid target file name "
		  "provided" },
		{ "POST", "/services/create",
		  SERVICE("web", SECRETS(REF("", "db", FILE_AS("a")) "," REF(
					 "", "db", FILE_AS("a")))),
		  400,
		  "secret references 'db' and 'db' have a conflicting target: "
		  "'a'" },
		{ "POST", "/services/create",
		  SERVICE("web",
			  SECRETS(REF("", "db",
				      ",\"File\":{\"Name\":\"a\",\"UID\":"
				      "\"bob\"}"))),
		  400, "db: uid \\\"bob\\\" is not a number" },
		{ "POST", "/services/create",
		  SERVICE("web", SECRETS(REF("", "db", FILE_AS("a")))), 201,
		  "" },
		{ "GET", "/services/web", NULL, 200,
		  "\"Secrets\":[{\"File\":{\"Name\":\"a\",\"UID\":\"0\","
		  "\"GID\":\"0\",\"Mode\":292},\"SecretID\":\"" },
		{ "DELETE", "/secrets/db", NULL, 400,
		  "rpc error: code = InvalidArgument desc = secret 'db' is in "
		  "use by the following service: web" },
		{ "POST", "/services/create",
		  SERVICE("api", SECRETS(REF("", "db", FILE_AS("a")))), 201,
		  "" },
		{ "DELETE", "/secrets/db", NULL, 400,
		  "in use by the following services: " },
	};
	struct world w;

	world_init(&w);
	make_secret(&w, "db");
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

/* Clients send back the spec that they read, which has no pins. */
T(the_same_spec_changes_nothing)
{
	static const char web[] =
		SERVICE("web", SECRETS(REF("", "db", FILE_AS("a"))));
	const struct service *s;
	struct world w;
	uint64_t version;

	world_init(&w);
	make_secret(&w, "db");
	EQ(ask(&w, "POST", "/services/create", web), 201);
	s = world_service(&w, "web");
	version = s->head.version.index;
	EQ_STR(ref_of(&s->spec)->content, secret(&w, "db")->content);
	EQ(update(&w, "web", "", web), 200);
	EQ(world_service(&w, "web")->head.version.index, version);
	world_close(&w);
}

T(new_data_reaches_the_services_and_the_old_returns_on_request)
{
	static const char web[] =
		SERVICE("web", SECRETS(REF("", "db", FILE_AS("a"))));
	const char *old, *new;
	const struct service *s;
	struct world w;

	world_init(&w);
	make_secret(&w, "db");
	EQ(ask(&w, "POST", "/services/create", web), 201);
	EQ(ask(&w, "POST", "/services/create",
	       SERVICE("other", "\"TTY\":true")),
	   201);
	old = arena_strdup(&w.arena, secret(&w, "db")->content);
	EQ(update_secret(&w, "db", HELLO), 200); /* unchanged */
	EQ_STR(secret(&w, "db")->content, old);
	EQ(update_secret(&w, "db", WORLD), 200);
	new = secret(&w, "db")->content;
	OK(!str_eq(new, old));
	s = world_service(&w, "web");
	EQ_STR(ref_of(&s->spec)->content, new);
	EQ_STR(ref_of(s->previous_spec)->content, old);
	OK(world_service(&w, "other")->previous_spec == NULL);
	EQ(update(&w, "web", "&rollback=previous", NULL), 400);
	EQ(update(&w, "web", "&rollback=previous&accept=value:db", NULL), 200);
	s = world_service(&w, "web");
	EQ_STR(ref_of(&s->spec)->content, old);
	EQ_STR(ref_of(s->previous_spec)->content, new);
	/* An update of something else does not bring the new data. */
	EQ(update(&w, "web", "",
		  SERVICE("web", "\"TTY\":true," SECRETS(
					 REF("", "db", FILE_AS("a"))))),
	   200);
	EQ_STR(ref_of(&world_service(&w, "web")->spec)->content, old);
	world_close(&w);
}

/* After a rollback a service may use a secret that was removed since. */
T(a_removed_secret_stays_in_the_specs_that_have_it)
{
	struct world w;
	const char *id;

	world_init(&w);
	make_secret(&w, "db");
	id = arena_strdup(&w.arena, secret(&w, "db")->head.id);
	EQ(ask(&w, "POST", "/services/create",
	       SERVICE("web", SECRETS(REF("", "db", FILE_AS("a"))))),
	   201);
	EQ(update(&w, "web", "", SERVICE("web", "\"TTY\":true")), 200);
	EQ(ask(&w, "DELETE", "/secrets/db", NULL), 204);
	EQ(update(&w, "web", "&rollback=previous", NULL), 409);
	EQ(update(&w, "web", "&rollback=previous&accept=value:db", NULL), 200);
	EQ(update(&w, "web", "",
		  arena_printf(&w.arena,
			       SERVICE("web",
				       "\"TTY\":true," SECRETS(
					       REF("%s", "db", FILE_AS("a")))),
			       id)),
	   200);
	OK(!str_empty(ref_of(&world_service(&w, "web")->spec)->content));
	EQ(update(&w, "web", "",
		  SERVICE("web", SECRETS(REF("", "db", FILE_AS("a"))))),
	   400);
	world_close(&w);
}

T(changes_are_events_but_not_those_of_contents)
{
	struct buf lines = { 0 };
	struct api_event n;
	struct world w;

	world_init(&w);
	make_secret(&w, "db");
	for (size_t i = 0; i < w.changes.count; i++)
		if (control_event(w.state, &w.changes.v[i], w.env.now, &w.arena,
				  &n))
			api_event_write(&n, &lines);
	EQ_STR(buf_cstr(&lines),
	       arena_printf(&w.arena,
			    "{\"Type\":\"secret\",\"Action\":\"create\","
			    "\"Actor\":{\"ID\":\"%s\",\"Attributes\":{\"name\""
			    ":\"db\"}},\"scope\":\"swarm\",\"time\":1700000002,"
			    "\"timeNano\":1700000002000000000}\n",
			    secret(&w, "db")->head.id));
	buf_fini(&lines);
	world_close(&w);
}
