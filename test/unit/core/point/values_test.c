/* values_test.c - the variables and secrets of a stack across deployments,
 * rollbacks, removals and previews. */
#include "core/api/isolation.h"
#include "core/api/secret.h"
#include "core/manager/remains.h"
#include "test/unit/core/point/shop.h"

#define OPEN(s)                                                                \
	owned(shop_close) struct shop s;                                       \
	shop_open(&s)
#define HAS(text, part)                                                        \
	EQ_STR(strstr(text, part) != NULL ? (part) : (text), part)

#define OF(stack) "\"" STACK_LABEL "\":\"" stack "\""
#define MEMBER(stack, name, labels, container)                                 \
	"{\"Spec\":{\"Name\":\"" stack "_" name "\",\"Labels\":{" labels OF(   \
		stack) "},\"TaskTemplate\":{"                                  \
		       "\"ContainerSpec\":{" container "\"Image\":\"x\"}}}}"
#define ENV(value) "\"Env\":[\"KEY=" value "\"],"
#define DATA(name)                                                             \
	"\"Mounts\":[{\"Type\":\"volume\",\"Source\":\"" name                  \
	"\",\"Target\":\"/data\"}],"
#define READS(name)                                                            \
	"\"Secrets\":[{\"SecretName\":\"" name "\",\"File\":{\"Name\":\"k\"}}" \
	"],"
#define FILES(stack, services, more)                                           \
	"{\"Name\":\"" stack "\",\"Services\":[" services "]" more "}"
#define VARIABLE(value, more)                                                  \
	",\"Variables\":{\"All\":[{\"Name\":\"KEY\",\"Value\":\"" value        \
	"\"" more "}]}"
#define SHELL ",\"FromShell\":true"
#define DROPPED ",\"Dropped\":true"
#define UNSET ",\"Unset\":true"
#define SECRET(stack, data)                                                    \
	",\"Secrets\":[{\"Name\":\"" stack "_key\",\"Data\":\"" data           \
	"\",\"Labels\":{" OF(stack) "}}]"
#define OLD "b2xk" /* base64 */
#define NEW "bmV3"

#define DEPLOY "POST /stacks/app/deploy"
#define APP(container, more)                                                   \
	FILES("app", MEMBER("app", "db", "", DATA("app_data") container), more)

static const struct service *
named(struct shop *s, const char *name)
{
	return state_named(s->c.state, OBJECT_SERVICE, name);
}

static const char *
stored(struct shop *s)
{
	EQ(shop_ask(s, "GET /stacks/app/history?variables=true", NULL), 200);
	return s->answer;
}

/* Returns the value of the service's first secret. */
static const char *
key_of(struct shop *s, const char *name)
{
	const struct content *c = state_get(
		s->c.state, OBJECT_CONTENT,
		named(s, name)->spec.task.container->secrets.v->content);

	return arena_strndup(&s->arena, (const char *)c->data.p, c->data.len);
}

static int
update(struct shop *s, const char *path, const struct object *o,
       const char *query, const char *body)
{
	return shop_ask(
		s,
		arena_printf(&s->arena, "POST /%s/%s/update?version=%llu%s",
			     path, o->id, (unsigned long long)o->version.index,
			     query),
		body);
}

static void
rotate(struct shop *s, const char *name)
{
	struct content_spec spec;
	const struct content_owner *o =
		state_named(s->c.state, OBJECT_SECRET, name);
	owned(buf_fini) struct buf body = { 0 };

	spec = o->spec;
	spec.data = (struct bytes){ (const uint8_t *)"new", 3 };
	model_json_write(&secret_spec_type, &spec, &body);
	EQ(update(s, "secrets", &o->head, "", buf_cstr(&body)), 200);
	shop_run(s);
}

/* ---- absent sources ------------------------------------------------------ */

T(a_default_replaces_a_value_only_if_its_line_was_deleted)
{
	static const struct {
		const char *before, *after;
		int status;
	} rows[] = {
#define ROW(before, value, after, status)                                      \
	{ APP(ENV("real"), VARIABLE("real", before)),                          \
	  APP(ENV("other"), VARIABLE(value, after)), status }
		ROW(SHELL, "", DROPPED, 409),
		ROW(SHELL, "", UNSET, 409),
		ROW("", "", DROPPED ",\"SourceMissing\":true", 409),
		ROW("", "", "", 409), /* it is set, but empty */
		ROW("", "", DROPPED, 200),
		ROW(SHELL, "real", DROPPED, 200), /* the default is the same */
		ROW(SHELL, "other", SHELL, 200),
#define FROM(file) ",\"Source\":\"" file "\""
		ROW(FROM("test.env"), "other", FROM(".env"), 409),
		ROW(FROM("test.env"), "real", FROM(".env"), 200),
		ROW(FROM("test.env"), "other", FROM("test.env"), 200),
		ROW(FROM("test.env"), "other", SHELL, 200),
		ROW("", "other", FROM(".env"), 200), /* before 0.8.0 */
#undef FROM
#undef ROW
	};
	OPEN(s);

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		shop_do(&s, DEPLOY, rows[i].before);
		EQ(shop_ask(&s, DEPLOY, rows[i].after), rows[i].status);
	}
	shop_do(&s, DEPLOY, rows[0].before);
	shop_do(&s, DEPLOY "?accept=value:KEY", rows[0].after);
	OK(strstr(stored(&s), "KEY") == NULL);
}

T(a_second_copy_with_the_same_env_file_is_confirmed_once)
{
#define FROM(file) ",\"Source\":\"" file "\""
#define COPY(name, container, value, source)                                   \
	FILES("pr", MEMBER("pr", name, "", container), VARIABLE(value, source))
	static const struct {
		const char *files;
		int status;
	} rows[] = {
		{ COPY("db", ENV("live"), "live", FROM(".env")), 409 },
		{ COPY("db", ENV("test"), "test", FROM(".env")), 200 },
		{ COPY("db", ENV("live"), "live", FROM("pr.env")), 200 },
		{ COPY("db", ENV("live"), "live", SHELL), 200 },
		{ COPY("wiki", ENV("live"), "live", FROM(".env")), 200 },
		{ COPY("db", "", "live", FROM(".env")), 200 }, /* as a tag */
	};
	OPEN(s);

	shop_do(&s, DEPLOY, APP(ENV("live"), VARIABLE("live", FROM(".env"))));
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ(shop_ask(&s, "POST /stacks/pr/deploy", rows[i].files),
		   rows[i].status);
		if (rows[i].status == 200)
			shop_do(&s, "DELETE /stacks/pr", NULL);
	}
	shop_do(&s, "POST /stacks/pr/deploy?accept=value:pr", rows[0].files);
	shop_do(&s, "POST /stacks/pr/deploy", rows[0].files);
#undef COPY
#undef FROM
}

T(a_deployment_of_another_service_keeps_the_value)
{
#define BOTH(key, version, more)                                               \
	FILES("app",                                                           \
	      MEMBER("app", "db", "", ENV(key)) "," MEMBER("app", "web", "",   \
							   ENV(version)),      \
	      more)
	OPEN(s);

	shop_do(&s, DEPLOY, BOTH("vault", "1", VARIABLE("vault", SHELL)));
	shop_do(&s, DEPLOY "?only=app_web",
		BOTH("x", "2", VARIABLE("", DROPPED)));
	HAS(stored(&s), "vault");
	EQ(shop_ask(&s, DEPLOY "?only=app_db",
		    BOTH("x", "2", VARIABLE("", DROPPED))),
	   409);
#undef BOTH
}

T(dockers_client_cannot_lose_a_value_that_ours_has_deployed)
{
#define SPEC(key)                                                              \
	"{\"Name\":\"app_db\",\"Labels\":{" OF(                                \
		"app") "},\"TaskTemplate\":{\"ContainerSpec\":{" DATA("app_"   \
								      "data")  \
		ENV(key) "\"Image\":\"y\"}}}"
	static const struct {
		const char *files, *spec;
		int status;
	} rows[] = {
#define WEAK ",\"Default\":\"weak\""
		{ APP(ENV("real"), VARIABLE("real", WEAK)), SPEC("weak"), 409 },
		{ APP(ENV("u:real@db"), VARIABLE("real", WEAK)),
		  SPEC("u:weak@db"), 409 },
		{ APP(ENV("u:real@db"), VARIABLE("real", "")), SPEC("u:@db"),
		  409 },
		{ APP(ENV("real"), VARIABLE("real", "")), SPEC(""), 409 },
		{ APP(ENV("real"), VARIABLE("real", WEAK)), SPEC("real"), 200 },
		{ APP(ENV("real"), VARIABLE("real", WEAK)), SPEC("next"), 200 },
#undef WEAK
	};
	OPEN(s);

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		shop_do(&s, DEPLOY, rows[i].files);
		EQ(update(&s, "services", &named(&s, "app_db")->head, "",
			  rows[i].spec),
		   rows[i].status);
		OK(strstr(s.answer, "real") == NULL);
	}
#undef SPEC
}

/* ---- removals ------------------------------------------------------------ */

#define WITH_ALL                                                               \
	APP(ENV("real") READS("app_key"),                                      \
	    VARIABLE("real", SHELL) SECRET("app", OLD))

T(the_next_deployment_gets_the_values_of_a_removed_stack)
{
	OPEN(s);

	shop_do(&s, DEPLOY, WITH_ALL);
	shop_do(&s, "DELETE /stacks/app", NULL);
	ct_wait_ms(&s.c, 3600 * 1000);
	HAS(stored(&s), "\"real\"");
	HAS(stored(&s), "\"Contents\":[\"app_key\"]");
	EQ(shop_ask(&s, "GET /stacks/app/history", NULL), 404);
	EQ(shop_ask(&s, DEPLOY, APP(ENV(""), VARIABLE("", UNSET))), 409);
	HAS(s.answer, "--keep-variable KEY");
	shop_do(&s, DEPLOY,
		APP(ENV("real") READS("app_key"),
		    VARIABLE("real", SHELL) SECRET("app", "")));
	EQ_STR(key_of(&s, "app_db"), "old");
	OK(remains_of(s.c.state, "app") == NULL);
}

T(dockers_removal_object_by_object_keeps_them_too)
{
	OPEN(s);

	shop_do(&s, DEPLOY, WITH_ALL);
	shop_do(&s, "DELETE /services/app_db", NULL);
	shop_do(&s, "DELETE /secrets/app_key", NULL);
	HAS(stored(&s), "\"real\"");
	HAS(stored(&s), "app_key");
}

T(another_project_of_that_name_does_not_get_them)
{
#define OTHER(more) FILES("app", MEMBER("app", "wiki", "", ""), more)
	OPEN(s);

	shop_do(&s, DEPLOY, WITH_ALL);
	shop_do(&s, "DELETE /stacks/app", NULL);
	EQ(shop_ask(&s, DEPLOY, OTHER(VARIABLE("real", ""))), 409);
	HAS(s.answer, "--accept value:app");
	EQ(shop_ask(&s, DEPLOY, OTHER(VARIABLE("", UNSET) SECRET("app", ""))),
	   400);
	shop_do(&s, DEPLOY, OTHER(",\"Variables\":{\"All\":[]}"));
	OK(strstr(stored(&s), "real") == NULL);
	shop_do(&s, "DELETE /stacks/app", NULL);
	HAS(stored(&s), "\"real\"");
#undef OTHER
}

T(they_go_with_the_last_volume_and_its_backups)
{
	OPEN(s);
	struct volume_object *o;

	shop_do(&s, DEPLOY,
		FILES("app", MEMBER("app", "db", "", ENV("real")),
		      VARIABLE("real", "")));
	shop_do(&s, "DELETE /stacks/app", NULL);
	OK(remains_of(s.c.state, "app") == NULL); /* it had no volume */

	shop_do(&s, DEPLOY, WITH_ALL);
	shop_do(&s, "DELETE /stacks/app", NULL);
	o = object_clone(shop_volume(&s, "app_data"));
	volume_give_up(o, s.c.now.wall_ns);
	ct_put(&s.c, o, TX_ANY);
	shop_run(&s);
	OK(remains_of(s.c.state, "app") == NULL);

	shop_do(&s, "POST /stacks/shop/deploy",
		FILES("shop", SHOP_DB("1"), VARIABLE("1", SHELL)));
	shop_do(&s, "DELETE /stacks/shop", NULL);
	o = object_clone(shop_volume(&s, "shop_data"));
	volume_give_up(o, s.c.now.wall_ns);
	ct_put(&s.c, o, TX_ANY);
	shop_run(&s);
	EQ(remains_data(s.c.state, remains_of(s.c.state, "shop")),
	   REMAINS_RECOVERABLE);
	shop_do(&s, "POST /stacks/shop/deploy?accept=value:KEY",
		FILES("shop", SHOP_DB(""), VARIABLE("", DROPPED)));
	OK(remains_of(s.c.state, "shop") == NULL);
}

T(a_backup_of_a_deleted_volume_keeps_its_key)
{
#define WITH_KEY(value, more)                                                  \
	FILES("shop", SHOP_DB(value), VARIABLE(value, more))
	OPEN(s);
	struct volume_object *o;

	shop_do(&s, "POST /stacks/shop/deploy", WITH_KEY("real", SHELL));
	shop_do(&s, "DELETE /stacks/shop", NULL);
	o = object_clone(shop_volume(&s, "shop_data"));
	volume_give_up(o, s.c.now.wall_ns);
	ct_put(&s.c, o, TX_ANY);
	shop_run(&s);
	EQ(shop_ask(&s, "POST /stacks/shop/deploy", WITH_KEY("", DROPPED)),
	   409);
	HAS(s.answer, "a restore of its deleted volumes");
	EQ(shop_ask(&s, "POST /stacks/shop/deploy", WITH_KEY("", UNSET)), 409);
	EQ(shop_ask(&s, "POST /stacks/shop/deploy", WITH_KEY("", SHELL)), 409);
	shop_do(&s, "POST /stacks/shop/deploy", WITH_KEY("real", SHELL));
	shop_do(&s, "POST /backups/jobs", RESTORE);
	EQ(shop_ask(&s, "GET /stacks/shop/history?variables=true", NULL), 200);
	HAS(s.answer, "\"real\"");
#undef WITH_KEY
}

T(a_blank_file_does_not_replace_the_secret_of_a_removed_stack)
{
	OPEN(s);

	shop_do(&s, DEPLOY, WITH_ALL);
	shop_do(&s, "DELETE /stacks/app", NULL);
	EQ(shop_ask(&s, DEPLOY,
		    APP(ENV("real") READS("app_key"),
			VARIABLE("real", SHELL) SECRET("app", "Cg=="))),
	   409);
	HAS(s.answer, "--accept value:app_key");
}

/* ---- rollbacks ----------------------------------------------------------- */

#define ROLLBACK "POST /stacks/app/rollback?to=1"
#define CREATE_EXTERNAL(s)                                                     \
	shop_do(s, "POST /secrets/create",                                     \
		"{\"Name\":\"signing\",\"Data\":\"" OLD "\"}")

T(a_rollback_leaves_an_external_secret_unless_it_is_named)
{
	OPEN(s);

	CREATE_EXTERNAL(&s);
	shop_do(&s, DEPLOY, APP(ENV("1") READS("signing"), ""));
	shop_do(&s, DEPLOY, APP(ENV("2") READS("signing"), ""));
	rotate(&s, "signing");
	EQ(update(&s, "services", &named(&s, "app_db")->head,
		  "&rollback=previous", NULL),
	   400);
	HAS(s.answer, "--accept value:signing");
	shop_do(&s, ROLLBACK "&accept=value", NULL);
	EQ_STR(named(&s, "app_db")->spec.task.container->env.v[0], "KEY=1");
	EQ_STR(key_of(&s, "app_db"), "new");
	shop_do(&s, ROLLBACK "&accept=value:signing", NULL);
	EQ_STR(key_of(&s, "app_db"), "old");
}

T(an_update_that_fails_with_a_new_secret_is_paused)
{
	OPEN(s);
	const struct service *web;

	CREATE_EXTERNAL(&s);
	shop_do(&s, "POST /services/create",
		"{\"Name\":\"web\",\"Mode\":{\"Replicated\":{\"Replicas\":2}},"
		"\"UpdateConfig\":{\"Parallelism\":1,\"FailureAction\":"
		"\"rollback\"},\"TaskTemplate\":{\"ContainerSpec\":{" READS(
			"signing") "\"Image\":\"x\"}}}");
	s.holds_starts = true;
	rotate(&s, "signing");
	web = named(&s, "web");
	for (uint64_t slot = 1; slot <= 2; slot++) {
		const struct task *t = ct_task(&s.c, web->head.id, slot);

		if (t->status.state < TASK_RUNNING) {
			ct_report(&s.c, t, TASK_FAILED);
			break;
		}
	}
	shop_run(&s);
	EQ(named(&s, "web")->update_status->state, UPDATE_PAUSED);
	EQ_STR(key_of(&s, "web"), "new");
}

T(a_removed_external_secret_returns_only_on_request)
{
	OPEN(s);

	CREATE_EXTERNAL(&s);
	shop_do(&s, DEPLOY, APP(READS("signing"), ""));
	shop_do(&s, DEPLOY, APP(ENV("2"), ""));
	shop_do(&s, "DELETE /secrets/signing", NULL);
	EQ(shop_ask(&s, ROLLBACK, NULL), 409);
	/* An automatic rollback accepts this kind. */
	EQ(shop_ask(&s, ROLLBACK "&accept=value", NULL), 409);
	shop_do(&s, ROLLBACK "&accept=value:signing", NULL);
	EQ_STR(key_of(&s, "app_db"), "old");
}

T(an_update_is_not_rolled_back_to_a_removed_secret)
{
#define WEB(container)                                                         \
	"{\"Name\":\"web\",\"UpdateConfig\":{\"FailureAction\":\"rollback\"}," \
	"\"TaskTemplate\":{\"ContainerSpec\":{" container "\"Image\":\"x\"}}}"
	OPEN(s);

	CREATE_EXTERNAL(&s);
	shop_do(&s, "POST /services/create", WEB(READS("signing")));
	s.holds_starts = true;
	EQ(update(&s, "services", &named(&s, "web")->head, "", WEB(ENV("2"))),
	   200);
	shop_do(&s, "DELETE /secrets/signing", NULL);
	ct_report(&s.c, ct_task(&s.c, named(&s, "web")->head.id, 1),
		  TASK_FAILED);
	shop_run(&s);
	EQ(named(&s, "web")->update_status->state, UPDATE_PAUSED);
	HAS(named(&s, "web")->update_status->message, "--accept value:signing");
	EQ(named(&s, "web")->spec.task.container->secrets.count, 0);
#undef WEB
}

T(a_secret_of_the_stack_is_rolled_back_unless_it_was_rotated)
{
	const char *old =
		APP(READS("app_key"), VARIABLE("", "") SECRET("app", OLD));
	OPEN(s);

	shop_do(&s, DEPLOY, old);
	shop_do(&s, DEPLOY, APP(READS("app_key"), SECRET("app", NEW)));
	shop_do(&s, ROLLBACK, NULL);
	EQ_STR(key_of(&s, "app_db"), "old");
	rotate(&s, "app_key");
	for (int i = 0; i < 2; i++) {
		shop_do(&s, ROLLBACK, NULL);
		EQ_STR(key_of(&s, "app_db"), "new");
	}
	EQ(shop_ask(&s, DEPLOY, old), 409); /* a checkout with the old file */
	shop_do(&s, ROLLBACK "&accept=value:app_key", NULL);
	EQ_STR(key_of(&s, "app_db"), "old");
}

/* ---- previews ------------------------------------------------------------ */

#define PREVIEW "POST /stacks/pr/deploy?data-from=app"
#define PR(labels, container, more)                                            \
	FILES("pr",                                                            \
	      MEMBER("pr", "db", labels,                                       \
		     DATA("pr_data")                                           \
			     container) "," MEMBER("pr", "relay", "", ""),     \
	      more)

static bool
is_isolated(struct shop *s, const char *name)
{
	return named(s, name)->spec.task.container->is_isolated;
}

static void
deploy_production(struct shop *s)
{
	shop_do(s, DEPLOY,
		APP(ENV("live-key") READS("app_key"), SECRET("app", OLD)));
}

T(a_preview_is_isolated_while_it_has_a_value_of_its_source)
{
	static const struct {
		const char *files;
		bool db, relay;
	} rows[] = {
		{ PR("", ENV("live-key"), ""), true, true },
		{ PR("", ENV("test-key"), ""), false, false },
		{ PR("", "\"Env\":[\"URL=https://u:live-key@bank\"],", ""),
		  true, true },
		{ PR("", "\"Args\":[\"--key=live-key\"],", ""), true, true },
		{ PR("", READS("pr_key"), SECRET("pr", OLD)), true, true },
		{ PR("", READS("pr_key"), SECRET("pr", NEW)), false, false },
		{ PR("", READS("app_key"), ""), true, true },
		{ PR("", ENV("old"), ""), true, true },
		{ PR("\"" LABEL_OUTSIDE "\":\"true\",", ENV("live-key"), ""),
		  false, true },
		{ PR("", ENV("live-key"), ""), true, true },
	};
	OPEN(s);

	deploy_production(&s);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		shop_do(&s, i == 0 ? PREVIEW : "POST /stacks/pr/deploy",
			rows[i].files);
		EQ(is_isolated(&s, "pr_db"), rows[i].db);
		EQ(is_isolated(&s, "pr_relay"), rows[i].relay);
	}
	OK(!is_isolated(&s, "app_db"));
}

T(earlier_values_and_files_of_the_host_count_too)
{
#define FILE_OF_HOST(stack)                                                    \
	MEMBER(stack, "web", "",                                               \
	       "\"Mounts\":[{\"Type\":\"bind\",\"Source\":\"/srv/.env\","      \
	       "\"Target\":\"/.env\",\"ReadOnly\":true}],")
	OPEN(s);

	deploy_production(&s);
	shop_do(&s, DEPLOY, APP(ENV("next-key"), ""));
	shop_do(&s, PREVIEW, PR("", ENV("live-key"), ""));
	OK(is_isolated(&s, "pr_db"));
	shop_do(&s, PREVIEW, PR("", ENV("test-key"), ""));
	shop_do(&s, DEPLOY, FILES("app", FILE_OF_HOST("app"), ""));
	shop_do(&s, "POST /stacks/pr/deploy",
		FILES("pr", FILE_OF_HOST("pr"), ""));
	OK(is_isolated(&s, "pr_web"));
#undef FILE_OF_HOST
}

T(no_other_request_escapes_the_isolation)
{
	OPEN(s);

	deploy_production(&s);
	shop_do(&s, PREVIEW, PR("", ENV("live-key"), ""));
	EQ(update(&s, "services", &named(&s, "pr_relay")->head, "",
		  "{\"Name\":\"pr_relay\",\"Labels\":{" OF(
			  "pr") "},\"TaskTemplate\":{\"ContainerSpec\":{"
				"\"Image\":\"y\"}}}"),
	   200);
	OK(is_isolated(&s, "pr_relay"));
	shop_do(&s, "POST /stacks/pr/run?service=db",
		"{\"Command\":[\"charge\"]}");
	state_each (struct task, t, s.c.state, OBJECT_TASK)
		if (str_eq(kvs_get(&t->service_labels, STACK_LABEL), "pr"))
			OK(t->spec.container->is_isolated);

	/* Its copies of the data remain. */
	shop_do(&s, "DELETE /stacks/pr", NULL);
	shop_do(&s, "POST /stacks/pr/deploy", PR("", ENV("live-key"), ""));
	OK(is_isolated(&s, "pr_db"));
}

#define USING(stack, volume, key)                                              \
	FILES(stack,                                                           \
	      MEMBER(stack, "db", "", DATA(volume)) "," MEMBER(stack, "web",   \
							       "", ENV(key)),  \
	      "")

T(a_stack_on_a_clone_is_isolated_while_it_has_values_of_the_original)
{
	OPEN(s);

	deploy_production(&s);
	shop_do(&s, "POST /swarm/volumes/clone?name=app_data&to=first", NULL);
	shop_do(&s, "POST /swarm/volumes/clone?name=first&to=copy", NULL);
	shop_do(&s, "POST /stacks/pr/deploy", USING("pr", "copy", "test-key"));
	OK(!is_isolated(&s, "pr_web"));
	shop_do(&s, "POST /stacks/pr/deploy", USING("pr", "copy", "live-key"));
	HAS(s.answer, "has no outside access");
	OK(is_isolated(&s, "pr_web"));
	shop_do(&s, "POST /services/create",
		"{\"Name\":\"lone\",\"TaskTemplate\":{\"ContainerSpec\":{" DATA(
			"first") ENV("live-key") "\"Image\":\"x\"}}}");
	OK(is_isolated(&s, "lone"));

	/* The stack was renamed. */
	shop_do(&s, "DELETE /stacks/app", NULL);
	shop_do(&s, "POST /stacks/pr/deploy", USING("pr", "copy", "live-key"));
	OK(!is_isolated(&s, "pr_web"));
}

T(only_another_stack_is_isolated_on_a_restored_copy)
{
	OPEN(s);

	shop_do(&s, "POST /backups/jobs",
		"{\"Verb\":\"restore\",\"Volume\":\"shop_data\",\"As\":"
		"\"look\"}");
	shop_do(&s, "POST /stacks/pr/deploy", USING("pr", "look", "1"));
	OK(is_isolated(&s, "pr_web"));
	shop_do(&s, "DELETE /stacks/pr", NULL);
	shop_do(&s, "POST /stacks/shop/deploy?accept=data",
		USING("shop", "look", "1"));
	OK(!is_isolated(&s, "shop_web"));
}

T(a_preview_of_an_earlier_release_keeps_its_access)
{
	static const char *const names[] = { "pr_db", "pr_relay" };
	OPEN(s);

	deploy_production(&s);
	shop_do(&s, PREVIEW, PR("", ENV("test-key"), ""));
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		struct service *x = object_clone(named(&s, names[i]));

		x->spec.labels = kvs_with(&x->spec.labels, object_arena(x),
					  LABEL_OUTSIDE, NULL);
		ct_put(&s.c, x, TX_ANY);
	}
	shop_do(&s, PREVIEW, PR("", ENV("live-key"), ""));
	OK(!is_isolated(&s, "pr_db"));
}

T(a_rehearsal_isolates_old_and_new_services)
{
	OPEN(s);
	struct cluster *c = object_clone(state_cluster(s.c.state));
	owned(tx_fini) struct tx tx = { 0 };

	shop_do(&s, "POST /stacks/shop/deploy", SHOP("2"));
	c->is_rehearsal = true;
	tx_put(&tx, c, TX_ANY);
	isolation_rehearse(s.c.state, &tx);
	shop_apply(&s, &tx);
	OK(is_isolated(&s, "shop_db"));
	shop_do(&s, "POST /stacks/shop/rollback?to=1", NULL);
	OK(is_isolated(&s, "shop_db"));
	deploy_production(&s);
	OK(is_isolated(&s, "app_db"));
}
