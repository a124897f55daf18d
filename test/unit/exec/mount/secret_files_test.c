/* secret_files_test.c - secrets and configs on a host and in a container, in
 * the test's own mount namespace. */
#include "exec/mount/secret_files.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "exec/oci/rootfs.h"
#include "test/t.h"

static char run[] = "/tmp/swarm-contents-XXXXXX";
static struct arena arena;

static void
begin(void)
{
	struct err e = { 0 };

	t_needs_root();
	OK(mkdtemp(run) != NULL);
	(void)rootfs_unshare(run, &e);
	EQ_STR(e.msg, "");
}

static void
unplace(void)
{
	const char *path = arena_printf(&arena, "%s/task/contents", run);

	(void)umount2(path, MNT_DETACH); /* if something is mounted there */
}

static void
end(void)
{
	struct err e;

	unplace();
	secret_files_close(run);
	EQ(fs_remove_tree(run, &e), 0);
	arena_fini(&arena);
}

/* Returns an ID that ends with number. */
static const char *
id_of(unsigned number)
{
	return arena_printf(&arena, "%025u", number);
}

static void
keep(unsigned number, const char *text, bool is_template)
{
	struct content *c = object_new(OBJECT_CONTENT);
	struct buf packed = { 0 };
	struct err e;

	c->head.id = id_of(number);
	c->is_template = is_template;
	c->data = (struct bytes){ (const uint8_t *)text, strlen(text) };
	object_pack(c, &packed);
	EQ(secret_files_keep(run, id_of(number),
			     (struct bytes){ (uint8_t *)packed.p, packed.len },
			     &e),
	   0);
	buf_fini(&packed);
	object_unref(c);
}

static struct content_ref
ref_of(unsigned number, const char *name)
{
	struct content_file *f = arena_alloc(&arena, sizeof(*f));

	f->name = name;
	f->mode = 0444;
	return (struct content_ref){ .file = f,
				     .name = "it",
				     .content = id_of(number) };
}

static struct order
order_of(struct container_spec *c)
{
	return (struct order){
		.run = run,
		.spec = { .container = c },
		.names = { .service_name = "web", .node_hostname = "rack1" },
	};
}

static int
place(const struct order *o, struct secret_files *ret, struct err *e)
{
	const char *dir = arena_printf(&arena, "%s/task", run);

	unplace();
	EQ(fs_mkdirs(dir, 0700, e), 0);
	return secret_files_place(o, dir, NULL, &arena, ret, e);
}

/* Returns the text of the i-th file of a container. */
static const char *
text_of(const struct secret_files *files, uint32_t i)
{
	struct buf text = { 0 };
	const char *copy;
	struct err e;

	OK(i < files->count);
	EQ(fs_read(files->v[i].source, 1000, &text, &e), 0);
	copy = arena_strdup(&arena, buf_cstr(&text));
	buf_fini(&text);
	return copy;
}

T(names_become_paths_in_the_container)
{
	struct content_ref secrets[] = { ref_of(1, "a"), ref_of(1, "/x/./b") };
	struct content_ref configs[] = { ref_of(2, "c"), ref_of(2, "/y//d") };
	struct container_spec c = { .secrets = { secrets, 2 },
				    .configs = { configs, 2 } };
	static const char *const want[] = { "/run/secrets/a", "/x/b", "/c",
					    "/y/d" };
	struct secret_files files = { 0 };
	struct order o = order_of(&c);
	struct err e = { 0 };

	begin();
	keep(1, "one", false);
	keep(2, "{{two", false);
	(void)place(&o, &files, &e);
	EQ_STR(e.msg, "");
	EQ(files.count, 4);
	for (uint32_t i = 0; i < 4; i++) {
		EQ_STR(files.v[i].destination, want[i]);
		EQ_STR(text_of(&files, i), i < 2 ? "one" : "{{two");
	}
	end();
}

T(invalid_names_and_owners_are_refused)
{
	static const struct {
		const char *name, *uid, *want;
	} rows[] = {
		{ "", "0", "secret it: its target is not a file" },
		{ "/", "0", "secret it: its target is not a file" },
		{ "a", "root", "secret it: its owner root: is not" },
		{ "a", "4294967295", "secret it: its owner 4294967295: is" },
	};

	begin();
	keep(1, "one", false);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct content_ref ref = ref_of(1, rows[i].name);
		struct container_spec c = { .secrets = { &ref, 1 } };
		struct secret_files files = { 0 };
		struct order o = order_of(&c);
		struct err e = { 0 };

		T_ROW(rows[i].want);
		ref.file->uid = rows[i].uid;
		EQ(place(&o, &files, &e), -EINVAL);
		OK(strncmp(e.msg, rows[i].want, strlen(rows[i].want)) == 0);
	}
	end();
}

T(templates_may_use_the_task_and_its_other_contents)
{
	static const char text[] =
		"{{.Service.Name}} on {{.Node.Hostname}}: {{secret \"key\"}}, "
		"{{config \"/etc/c\"}}, {{env \"A\"}}, {{env \"NONE\"}}.";
	const char *env[] = { "AA=no", "A=b=c" };
	struct content_ref secret = ref_of(1, "key");
	struct content_ref configs[] = { ref_of(2, "/etc/c"), ref_of(3, "t") };
	struct container_spec c = { .env = { env, 2 },
				    .secrets = { &secret, 1 },
				    .configs = { configs, 2 } };
	struct secret_files files = { 0 };
	struct order o = order_of(&c);
	struct err e = { 0 };

	begin();
	keep(1, "one", false);
	keep(2, "{{two", false);
	keep(3, text, true);
	(void)place(&o, &files, &e);
	EQ_STR(e.msg, "");
	EQ_STR(text_of(&files, 2), "web on rack1: one, {{two, b=c, .");
	end();
}

/* The reason why a task fails is shown to everybody. */
T(no_message_quotes_a_secret)
{
	static const char *const texts[] = {
		"{{hunter2 .}}",
		"hunter2{{",
		"{{\"hunter2\" | len | upper}}",
		"{{.hunter2}}",
		"{{hunter2\n}}",
		"{{\"hunter2}}",
		"{{config \"hunter2\"}}",
	};

	begin();
	for (unsigned i = 0; i < ARRAY_LEN(texts); i++) {
		struct content_ref ref = ref_of(i, "key");
		struct container_spec c = { .secrets = { &ref, 1 } };
		struct secret_files files = { 0 };
		struct order o = order_of(&c);
		struct err e = { 0 };

		T_ROW(texts[i]);
		keep(i, texts[i], true);
		OK(place(&o, &files, &e) < 0);
		OK(strstr(e.msg,
			  "secret it: its template is invalid in line ") !=
		   NULL);
		OK(strstr(e.msg, "hunter") == NULL);
	}
	end();
}

T(a_damaged_file_is_removed)
{
	struct content *c;
	struct err e;

	begin();
	EQ(secret_files_keep(run, id_of(1),
			     (struct bytes){ (const uint8_t *)"\x91", 1 }, &e),
	   0);
	OK(secret_files_has(run, id_of(1)));
	OK(secret_files_read(run, id_of(1), &c, &e) < 0);
	OK(!secret_files_has(run, id_of(1)));
	end();
}

T(files_that_no_task_uses_are_removed)
{
	const char *used = id_of(2);
	struct stat outer, inner;

	begin();
	keep(1, "one", false);
	keep(2, "two", false);
	secret_files_tidy(run, &(struct strings){ &used, 1 });
	OK(!secret_files_has(run, id_of(1)));
	OK(secret_files_has(run, id_of(2)));
	secret_files_tidy(run, &(struct strings){ 0 });
	OK(!secret_files_has(run, id_of(2)));
	EQ(stat(run, &outer), 0);
	EQ(stat(arena_printf(&arena, "%s/contents", run), &inner), 0);
	OK(outer.st_dev == inner.st_dev); /* the tmpfs is gone, too */
	end();
}
