/* build.c - stack deploy --build: has a program on the client build the images,
 * and loads them; see stack.h. */
#include "core/compose/build.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/value.h"
#include "core/model/naming.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/cli/format.h"
#include "net/cli/image/saved.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

#define ANSWER_MAX (1U << 20) /* bytes that a question to a builder prints */
#define IMAGE "IMAGE"	      /* stands for the image's name */

/* Docker's format keeps a HEALTHCHECK, and with it the ID stays the same when
 * the image is saved. --layers is the cache that makes an unchanged build give
 * the same image. id prints the image's ID, or all about it as JSON. */
static const struct builder {
	const char *name;
	const char *probe[4], *build[6], *id[6], *save[5];
} builders[] = {
	{ "docker",
	  { "version", "--format={{.Server.Platform.Name}}" },
	  { "build", "--tag", IMAGE },
	  { "image", "inspect", "--format={{json .}}", IMAGE },
	  { "save", IMAGE } },
	{ "podman",
	  { "--version" },
	  { "build", "--format=docker", "--layers", "--tag", IMAGE },
	  { "image", "inspect", "--format={{.Id}}", IMAGE },
	  { "save", "--quiet", "--format=docker-archive", IMAGE } },
	{ "buildah",
	  { "--version" },
	  { "build", "--format=docker", "--layers", "--tag", IMAGE },
	  { "inspect", "--type=image", "--format={{.FromImageID}}", IMAGE },
	  { "push", "--quiet", IMAGE, "docker-archive:/dev/stdout" } },
};

struct building {
	struct cli *cli;
	struct arena *a;
	const struct builder *builder;
	struct strings archs; /* of the nodes */
	const char *own_arch;
	const char *image; /* the name of the one that is being built */
	const struct stack_options *options;
};

/* ---- programs ------------------------------------------------------------ */

/* more are further arguments, or NULL. */
static int
run(const struct building *b, const char *const *words,
    const struct build *more, const int fds[3], struct err *e)
{
	LIST_OF(const char *) argv = { 0 };
	pid_t pid;
	int code;

	*array_push(&argv, b->a) = b->builder->name;
	for (const char *const *w = words; *w != NULL; w++)
		*array_push(&argv, b->a) = str_eq(*w, IMAGE) ? b->image : *w;
	for (uint32_t i = 0; more != NULL && i < more->words.count; i++)
		*array_push(&argv, b->a) = more->words.v[i];
	*array_push(&argv, b->a) = NULL;
	(void)fflush(NULL); /* only for the order of the lines */
	pid = spawn(argv.v,
		    &(struct spawn){ .fds = { fds[0], fds[1], fds[2] },
				     .death_signal = SIGTERM,
				     .keeps_env = true },
		    e);
	if (pid < 0)
		return pid;
	code = spawn_wait(pid);
	return code == 0 ? 0
			 : err_set(e, -EIO, "\"%s %s\" exited with status %d",
				   b->builder->name, words[0], code);
}

/* Returns what the builder prints, or NULL if it fails. */
static const char *
ask(const struct building *b, const char *const *words)
{
	owned(buf_fini) struct buf text = { 0 };
	own_fd int fd = memfd_create("answer", MFD_CLOEXEC);
	struct err ignored;

	if (fd < 0 ||
	    run(b, words, NULL, (int[]){ -1, fd, -1 }, &ignored) < 0 ||
	    lseek(fd, 0, SEEK_SET) < 0 ||
	    fs_read_fd(fd, ANSWER_MAX, &text, &ignored) < 0)
		return NULL;
	return text_trim(buf_cstr(&text), b->a);
}

int
stack_builder_check(const char *value, struct err *e)
{
	for (size_t i = 0; i < ARRAY_LEN(builders); i++)
		if (str_eq(value, builders[i].name))
			return 0;
	return err_set(e, -EINVAL, "want docker, podman or buildah");
}

/* A docker whose daemon is swarm's cannot build. */
static int
choose_builder(struct building *b, const char *wanted, struct err *e)
{
	for (size_t i = 0; i < ARRAY_LEN(builders); i++) {
		const char *answer;

		b->builder = &builders[i];
		if (!str_empty(wanted) && str_eq(wanted, b->builder->name))
			return 0;
		answer = str_empty(wanted) ? ask(b, b->builder->probe) : NULL;
		if (answer != NULL && !str_eq(answer, "swarm"))
			return 0;
	}
	return err_set(e, -ENOENT,
		       "--build needs podman, buildah, or docker with Docker's "
		       "own daemon on this computer: install one of them");
}

/* ---- architectures ------------------------------------------------------- */

static void
add_arch(void *ctx, const json_t *node)
{
	struct building *b = ctx;
	const char *machine =
		tree_str(node, "Description.Platform.Architecture");

	if (!str_empty(machine) &&
	    !str_eq(tree_str(node, "Spec.Availability"), "drain"))
		strings_add(&b->archs, b->a, arch_name(machine));
}

/* A service is pinned to one image, which has one architecture. This computer's
 * architecture needs no emulator. */
static const char *
choose_platform(const struct building *b, const char *service)
{
	const char *arch =
		b->archs.count == 0 || strings_has(&b->archs, b->own_arch)
			? b->own_arch
			: b->archs.v[0];

	if (b->archs.count > 1)
		fprintf(b->cli->err,
			"%s is built for %s, and runs only on such nodes; "
			"\"platform\" in the compose file selects another "
			"platform\n",
			service, cli_clean(b->a, arch));
	return str_eq(arch, b->own_arch) ? NULL
					 : arena_printf(b->a, "linux/%s", arch);
}

/* ---- one image ----------------------------------------------------------- */

/* Without --load, buildx builders other than Docker's own keep their result to
 * themselves, and Docker's old image would be deployed. Without buildx, the
 * flag does not exist. */
static bool
needs_load(const struct building *b)
{
	return str_eq(b->builder->name, "docker") &&
	       ask(b, (const char *[]){ "build", "--load", "--help", NULL }) !=
		       NULL;
}

static int
build(const struct building *b, struct build plan, struct err *e)
{
	const char *context = plan.words.v[--plan.words.count];
	const struct strings *more = &b->options->build_flags;
	const int out = b->options->builds_quietly ? -1 : STDERR_FILENO;
	own_fd int in = -1;

	for (uint32_t i = 0; i < more->count; i++)
		*array_push(&plan.words, b->a) = more->v[i];
	if (b->options->builds_quietly)
		*array_push(&plan.words, b->a) = "--quiet";
	if (plan.platform != NULL)
		*array_push(&plan.words, b->a) =
			arena_printf(b->a, "--platform=%s", plan.platform);
	if (needs_load(b))
		*array_push(&plan.words, b->a) = "--load";
	*array_push(&plan.words, b->a) = context;
	if (plan.dockerfile != NULL) {
		in = memfd_create("Dockerfile", MFD_CLOEXEC);
		if (in < 0 || fs_write_all_at(in, plan.dockerfile,
					      strlen(plan.dockerfile), 0) < 0)
			return err_set(e, -EIO,
				       "cannot pass on dockerfile_inline: %s",
				       strerror(errno));
	}
	/* Standard output is for the changes, which --format prints. */
	return run(b, b->builder->build, &plan,
		   (int[]){ in, out, STDERR_FILENO }, e);
}

static int
inspect(const struct building *b, json_t **ret, struct err *e)
{
	return cli_get(b->cli, arena_printf(b->a, "/images/%s/json", b->image),
		       ret, e);
}

static bool
is_loaded(const struct building *b)
{
	const char *id = ask(b, b->builder->id);
	json_auto_t *image = json_loads(str_or(id, ""), 0, NULL);
	struct err ignored;

	if (image != NULL)
		return saved_is_loaded(b->cli, b->image, image);
	return !str_empty(id) && inspect(b, &image, &ignored) == 0 &&
	       str_ends(tree_str(image, "Id"), id);
}

/* The tag may have moved on since this manager got the image. */
static bool
is_meant(const struct building *b, const struct service_spec *spec)
{
	const char *digest = stack_recorded_image(b->cli, spec);
	json_auto_t *image = NULL;
	struct err ignored;

	return digest == NULL || (inspect(b, &image, &ignored) == 0 &&
				  str_eq(tree_str(image, "Id"), digest));
}

static int
load(const struct building *b, struct err *e)
{
	own_fd int fd = files_open_scratch(b->a, e);
	struct saved_result sent;
	int r = fd < 0 ? fd
		       : run(b, b->builder->save, NULL,
			     (int[]){ -1, fd, STDERR_FILENO }, e);

	if (r == 0)
		r = saved_load(b->cli, fd, b->image, &sent, e);
	if (r == 0)
		fprintf(b->cli->err,
			"Loaded %s: %u of its %u layers sent, %s\n", b->image,
			sent.sent_count, sent.layer_count,
			text_size(b->a, (int64_t)sent.sent_bytes));
	return r;
}

int
stack_pin_loaded(struct cli *cli, const char *name, struct task_spec *t,
		 struct arena *a, struct err *e)
{
	json_auto_t *image = NULL;
	const int r = cli_get(cli, arena_printf(a, "/images/%s/json", name),
			      &image, e);
	const char *arch = tree_str(image, "Architecture");

	if (r < 0)
		return r;
	t->container->image =
		arena_printf(a, "%s@%s", name, tree_str(image, "Id"));
	if (t->placement->platforms.count == 0)
		*array_add(&t->placement->platforms, a) = (struct platform){
			str_eq(arch, "arm") ? "" : arena_strdup(a, arch),
			"linux"
		};
	return 0;
}

/* Pins each service that names the image, also one without "build". */
static int
pin(const struct building *b, struct stack *s, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < s->services.count; i++) {
		struct task_spec *t = &s->services.v[i].spec.task;

		if (str_eq(t->container->image, b->image))
			r = stack_pin_loaded(b->cli, b->image, t, b->a, e);
	}
	return r;
}

static int
build_service(struct building *b, struct stack *s,
	      const struct service_spec *spec, struct build plan, struct err *e)
{
	int r;

	b->image = spec->task.container->image;
	if (strchr(b->image, '@') != NULL)
		return 0; /* by its file, or it was built for another service */
	if (str_empty(plan.platform))
		plan.platform = choose_platform(b, spec->name);
	fprintf(b->cli->err, "Building %s with %s\n", b->image,
		b->builder->name);
	r = build(b, plan, e);
	if (r == 0 && !(is_loaded(b) && is_meant(b, spec)))
		r = load(b, e);
	if (r == 0)
		r = pin(b, s, e);
	return r < 0 ? err_wrap(e, r,
				"nothing was deployed, because the build of %s "
				"failed",
				spec->name)
		     : 0;
}

/* An archive has no folder to build in. */
static bool
is_to_build(struct cli *cli, const struct stack_files *f, uint32_t service)
{
	const struct doc *d = &doc_get(f->doc, "services")->v[service];

	if (f->options->builds)
		return true;
	if (doc_get(d, "build") == NULL || f->options->archive != NULL ||
	    f->options->never_builds)
		return false;
	return (f->options->pull_policy != NULL &&
		str_eq(scalar_text(doc_get(d, "pull_policy")), "build")) ||
	       !stack_has_image(cli, f, &f->stack.services.v[service].spec);
}

int
stack_build(struct cli *cli, struct stack_files *f, struct arena *a,
	    struct err *e)
{
	struct stack *s = &f->stack;
	struct build *plans = arena_array(a, s->services.count, sizeof(*plans));
	struct building b = { .cli = cli, .a = a, .options = f->options };
	struct utsname own;
	int count = 0, r = 0;

	for (uint32_t i = 0; r >= 0 && i < s->services.count; i++) {
		if (!stack_is_chosen(f->options, s, i) ||
		    !is_to_build(cli, f, i))
			continue;
		r = compose_build(&f->in, f->doc, i, a, &plans[i], e);
		count += r > 0;
	}
	if (r < 0 || count == 0)
		return r;
	(void)uname(&own); /* cannot fail */
	b.own_arch = arch_name(own.machine);
	r = cli_get_each(cli, "/nodes", add_arch, &b, e);
	if (r == 0)
		r = choose_builder(&b, str_or(f->options->builder, ""), e);
	for (uint32_t i = 0; r == 0 && i < s->services.count; i++)
		if (plans[i].words.count > 0)
			r = build_service(&b, s, &s->services.v[i].spec,
					  plans[i], e);
	return r;
}
