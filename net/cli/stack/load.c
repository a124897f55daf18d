/* load.c - reads compose files for the commands of stacks; see
 * stack.h. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "net/cli/service/edit.h"
#include "net/cli/stack/stack.h"

#define PIECE 65536

/* The names of a compose file, if none is given. */
static const char *const usual[] = { "compose.yaml", "compose.yml",
				     "docker-compose.yml", "stack.yml" };

static int
read_to_end(int fd, struct buf *b, struct err *e)
{
	ssize_t n = 1;

	while (n > 0 && b->len <= DOC_BYTES_MAX) {
		n = read(fd, buf_room(b, PIECE), PIECE);
		if (n > 0)
			b->len += (size_t)n;
	}
	if (n < 0)
		return err_set(e, -errno, "%s", strerror(errno));
	if (b->len > DOC_BYTES_MAX)
		return err_set(e, -EFBIG, "it is larger than %u MB",
			       DOC_BYTES_MAX >> 20);
	return 0;
}

/* For compose_input: reads a file, which may contain a secret. */
static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	struct cli *cli = ctx;
	bool is_stdin = str_eq(path, "-");
	int fd = is_stdin ? cli->in_fd : open(path, O_RDONLY | O_CLOEXEC);
	struct buf b = { 0 };
	int r;

	if (fd < 0)
		return err_set(e, -errno, "%s", strerror(errno));
	r = read_to_end(fd, &b, e);
	if (r == 0)
		*ret = (struct bytes){ arena_dup(a, b.p, b.len), b.len };
	if (!is_stdin)
		close(fd);
	if (b.p != NULL)
		explicit_bzero(b.p, b.len);
	buf_fini(&b);
	return r;
}

static bool
is_file_name(const char *s)
{
	return str_ends(s, ".yml") || str_ends(s, ".yaml");
}

static int
choose_files(const struct parsed *p, struct arena *a, struct strings *ret,
	     struct err *e)
{
	*ret = flag_fields(p, "compose-file", a);
	if (ret->count == 0 && p->args.count > 0 && is_file_name(p->args.v[0]))
		return err_set(e, -EINVAL,
			       "%s is no name of a stack: write -c %s STACK",
			       p->args.v[0], p->args.v[0]);
	for (size_t i = 0; ret->count == 0 && i < ARRAY_LEN(usual); i++)
		if (access(usual[i], F_OK) == 0)
			*ret = (struct strings){
				arena_dup(a, &usual[i], sizeof(usual[i])), 1
			};
	if (ret->count > 0)
		return 0;
	return err_set(e, -ENOENT,
		       "no compose file: name one with -c FILE; this folder "
		       "has no compose.yaml, compose.yml, docker-compose.yml "
		       "or stack.yml");
}

/* Returns the profiles of --profile, or else those of COMPOSE_PROFILES. */
static struct strings
choose_profiles(const struct parsed *p, struct arena *a)
{
	const char *text = getenv("COMPOSE_PROFILES");
	struct strings ret = *flag_list(p, "profile");
	struct err ignored;

	if (ret.count == 0 && !str_empty(text))
		(void)text_to_fields(text, a, &ret, &ignored);
	return ret;
}

int
stack_load(struct cli *cli, const struct parsed *p, struct arena *a,
	   struct compose_input *in, struct doc **ret, struct err *e)
{
	const struct strings *env_files = flag_list(p, "env-file");
	struct strings files, notices = { 0 };
	char *folder = getcwd(NULL, 0);
	int r = choose_files(p, a, &files, e);

	*in = (struct compose_input){
		.folder = arena_strdup(a, str_or(folder, "/")),
		.home = getenv("HOME"),
		.env = client_environment(a),
		.env_files = env_files->v,
		.env_file_count = env_files->count,
		.profiles = choose_profiles(p, a),
		.stack = p->args.count > 0 ? p->args.v[0] : NULL,
		.read = read_file,
		.site = str_eq(p->command->path, "stack config") ? NULL
								 : stack_site,
		.ctx = cli,
		.project = arena_alloc(a, sizeof(*in->project)),
	};
	free(folder);
	if (r < 0)
		return r;
	in->files = files.v;
	in->file_count = files.count;
	in->keep_variables = str_eq(p->command->path, "stack config") &&
			     flag_bool(p, "skip-interpolation");
	r = compose_load(in, a, ret, &notices, e);
	for (uint32_t i = 0; i < notices.count; i++)
		fprintf(cli->err, "%s\n", cli_clean(a, notices.v[i]));
	return r;
}

int
stack_read(struct cli *cli, const struct parsed *p, struct arena *a,
	   struct doc **ret_doc, struct stack *ret, struct err *e)
{
	struct strings notices = { 0 };
	struct compose_input in;
	int r = stack_load(cli, p, a, &in, ret_doc, e);

	if (r == 0)
		r = compose_convert(&in, *ret_doc, a, ret, &notices, e);
	for (uint32_t i = 0; i < notices.count; i++)
		fprintf(cli->err, "%s\n", cli_clean(a, notices.v[i]));
	return r;
}
