/* fleet.c - several hosts side by side; see fleet.h. */
#include "net/cli/machine/fleet.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/cli/prompt.h"
#include "net/cli/screen.h"

/* sudo allows three tries. The last is for a password typed for that host. */
#define BORROWED_TRIES_MAX 2

struct fleet {
	struct cli *cli;
	const struct fleet_work *work;
	struct machine *machines;
	size_t count;
	int name_width;

	pthread_mutex_t lock; /* for cli, the machines' lines, and all below */
	pthread_cond_t changed;
	size_t begun, ended;
	bool is_over;
	struct screen screen;
	struct machine *asker; /* waits for a password to be typed */
	char password[FLEET_PASSWORD_MAX];
	unsigned password_number; /* how many were typed */
};

static void
draw(struct fleet *f)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf text = { 0 };

	for (size_t i = 0; i < f->begun; i++)
		buf_printf(&text, "%-*s  %s\n", f->name_width,
			   f->machines[i].name, f->machines[i].line);
	screen_show(&f->screen, cli_clean(&a, buf_cstr(&text)), &a);
}

static void
erase(struct fleet *f)
{
	if (f->cli->out_tty)
		screen_show(&f->screen, "", &f->cli->arena);
}

struct cli *
fleet_lock(struct machine *m)
{
	pthread_mutex_lock(&m->fleet->lock);
	erase(m->fleet);
	return m->fleet->cli;
}

void
fleet_unlock(struct machine *m)
{
	draw(m->fleet);
	pthread_mutex_unlock(&m->fleet->lock);
}

void
fleet_show(struct machine *m, const char *progress)
{
	pthread_mutex_lock(&m->fleet->lock);
	m->line = progress;
	fleet_unlock(m);
}

void
fleet_note(struct machine *m, const char *change)
{
	m->changes = m->changes == NULL ? change
					: arena_printf(&m->arena, "%s, %s",
						       m->changes, change);
}

void
fleet_warn(struct machine *m, const char *text)
{
	fprintf(fleet_lock(m)->err, "warning: %s: %s\n", m->name,
		cli_clean(&m->arena, text));
	fleet_unlock(m);
}

const char *
fleet_password(struct machine *m)
{
	struct fleet *f = m->fleet;
	const char *password;

	pthread_mutex_lock(&f->lock);
	while (f->asker != NULL)
		pthread_cond_wait(&f->changed, &f->lock);
	if (m->password_tries++ >= BORROWED_TRIES_MAX ||
	    m->password_number == f->password_number) {
		f->asker = m;
		pthread_cond_broadcast(&f->changed);
		while (f->asker == m)
			pthread_cond_wait(&f->changed, &f->lock);
	} else {
		m->password = arena_strdup(&m->arena, f->password);
		m->password_number = f->password_number;
	}
	password = m->password;
	pthread_mutex_unlock(&f->lock);
	if (!str_empty(password))
		return password;
	(void)err_set(&m->e, -EACCES, "%s",
		      m->password_tries > 1
			      ? "sudo refused the password"
			      : "sudo needs a password: type it, give it on "
				"standard input, or log in as root");
	return NULL;
}

/* Runs on the main thread, which is the one that Ctrl-C interrupts. */
static void
ask_password(struct fleet *f, struct machine *m)
{
	const struct prompt line = {
		.what = "password",
		.prompt = arena_printf(
			&m->arena, "%s for sudo on %s%s: ",
			m->password_tries > 1 ? "Another password" : "Password",
			m->name,
			f->count > 1 ? " (also tried on the other hosts)" : ""),
		.echo = PROMPT_HIDDEN,
	};
	char *typed = arena_alloc(&m->arena, FLEET_PASSWORD_MAX);
	int r;

	erase(f);
	r = prompt(f->cli, &line, typed, FLEET_PASSWORD_MAX, &m->e);
	if (r == -EINTR)
		(void)raise(SIGINT);
	typed[r < 0 ? 0 : strcspn(typed, "\r")] = '\0';
	m->password = typed;
	if (str_empty(typed))
		return;
	memcpy(f->password, typed, FLEET_PASSWORD_MAX);
	m->password_number = ++f->password_number;
}

static const char *
last_line(struct machine *m)
{
	return arena_printf(&m->arena, "%s (%s)",
			    m->result < 0 ? "failed" : "ready",
			    str_or(m->changes, "nothing changed"));
}

static void
finish(struct fleet *f)
{
	erase(f);
	f->work->finish(f->cli, f->machines, f->count, f->work->ctx);
	for (size_t i = 0; i < f->count; i++)
		f->machines[i].line = last_line(&f->machines[i]);
	draw(f);
}

static void *
work_on_hosts(void *ctx)
{
	struct fleet *f = ctx;

	pthread_mutex_lock(&f->lock);
	while (f->begun < f->count) {
		struct machine *m = &f->machines[f->begun++];

		fleet_unlock(m);
		m->result = f->work->each(m, f->work->ctx);
		ssh_close(&m->ssh);
		fleet_show(m, m->result < 0 || f->work->finish == NULL
				      ? last_line(m)
				      : "waiting for the other hosts");
		pthread_mutex_lock(&f->lock);
		f->ended++;
		pthread_cond_broadcast(&f->changed);
	}
	/* An ssh that this thread started for the cli ends with the thread. */
	while (!f->is_over)
		pthread_cond_wait(&f->changed, &f->lock);
	pthread_mutex_unlock(&f->lock);
	return NULL;
}

static void
run_threads(struct fleet *f)
{
	const size_t count = min_u64(f->count, FLEET_THREADS_MAX);
	pthread_t threads[FLEET_THREADS_MAX];

	pthread_mutex_lock(&f->lock);
	for (size_t i = 0; i < count; i++)
		if (pthread_create(&threads[i], NULL, work_on_hosts, f) != 0)
			fatal("cannot start a thread");
	while (f->ended < f->count) {
		pthread_cond_wait(&f->changed, &f->lock);
		if (f->asker == NULL)
			continue;
		ask_password(f, f->asker);
		f->asker = NULL;
		pthread_cond_broadcast(&f->changed);
	}
	if (f->work->finish != NULL)
		finish(f);
	f->is_over = true;
	pthread_cond_broadcast(&f->changed);
	pthread_mutex_unlock(&f->lock);
	for (size_t i = 0; i < count; i++)
		check(pthread_join(threads[i], NULL) == 0);
}

static int
add_machine(struct fleet *f, const char *name, struct err *e)
{
	struct machine m = { .fleet = f, .name = name, .line = "connecting" };
	int r;

	m.ssh.text = ssh_url(name, &f->cli->arena);
	r = ssh_address_read(m.ssh.text, &f->cli->arena, &m.ssh.to, e);
	if (r < 0)
		return r;
	if (m.ssh.to.path != NULL)
		return err_set(
			e, -EINVAL,
			"invalid host %.200s: expected [USER@]HOST[:PORT]",
			name);
	for (size_t i = 0; i < f->count; i++)
		if (str_eq(f->machines[i].ssh.text, m.ssh.text))
			return 0;
	f->machines[f->count++] = m;
	f->name_width = (int)max_u64(f->name_width, strlen(name));
	return 0;
}

/* While they change, a terminal shows only as much of the lines as fits. */
static int
report(struct fleet *f)
{
	int rc = CLI_OK;

	erase(f);
	for (size_t i = 0; f->cli->out_tty && i < f->count; i++)
		fprintf(f->cli->out, "%-*s  %s\n", f->name_width,
			f->machines[i].name,
			cli_clean(&f->cli->arena, f->machines[i].line));
	for (size_t i = 0; i < f->count; i++)
		if (f->machines[i].result < 0)
			rc = cli_fail(f->cli, "%s: %s", f->machines[i].name,
				      f->machines[i].e.msg);
	return rc;
}

int
fleet_run(struct cli *cli, const struct strings *hosts,
	  const struct fleet_work *work)
{
	struct fleet f = { .cli = cli,
			   .work = work,
			   .lock = PTHREAD_MUTEX_INITIALIZER,
			   .changed = PTHREAD_COND_INITIALIZER,
			   .screen.cli = cli };
	struct err e;
	int rc;

	f.machines =
		arena_array(&cli->arena, hosts->count, sizeof(*f.machines));
	for (uint32_t i = 0; i < hosts->count; i++)
		if (add_machine(&f, hosts->v[i], &e) < 0)
			return cli_fail_err(cli, &e);
	run_threads(&f);
	rc = report(&f);
	for (size_t i = 0; i < f.count; i++) {
		buf_fini(&f.machines[i].output);
		arena_wipe(&f.machines[i].arena);
	}
	mem_wipe(f.password, sizeof(f.password));
	screen_fini(&f.screen);
	return rc;
}
