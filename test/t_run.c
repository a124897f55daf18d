/*
 * t_run.c - main() of the unit tests; see t.h. Each file of tests runs in a
 * process of its own, several concurrently, and the slowest of test/times
 * first. Each test runs in a child of that, so that one that aborts fails
 * alone.
 *
 * With words as arguments, only the tests run whose names, such as
 * core/raft/log_test.a_name, contain one of them. T_FORK=0 runs them in this
 * process, for a debugger. The last line is "N passed, N failed, N skipped".
 */
#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "test/t.h"

#define EXIT_SKIPPED 77
#define FILES_MAX 1024
#define TEST_MAX_S 600
#define NAME_SIZE 256
#define SEALED "etc/sealed.sh"

enum outcome { PASSED, FAILED, SKIPPED, LEFT, OUTCOMES };

struct file {
	const char *path;
	char name[NAME_SIZE];
	struct t *tests;
	double expected_s, began_s;
	pid_t pid;
	int said; /* its stderr, which is shown only if it fails */
	int *count;
};

static struct file files[FILES_MAX];
static size_t file_count;
static const struct file *current_file;
static const struct t *current;
static char **words;

static struct file *
file_at(const char *path)
{
	const char *below = strstr(path, "test/unit/");
	struct file *f = files;

	for (; f < files + file_count; f++)
		if (strcmp(f->path, path) == 0)
			return f;
	check(file_count < FILES_MAX);
	file_count++;
	f->path = path;
	path = below != NULL ? below + strlen("test/unit/") : path;
	snprintf(f->name, sizeof(f->name), "%.*s", (int)strcspn(path, "."),
		 path);
	return f;
}

void
t_add(struct t *t, const char *path)
{
	struct t **at = &file_at(path)->tests;

	while (*at != NULL)
		at = &(*at)->next;
	*at = t;
}

_Noreturn void
t_skip(const char *capability, const char *why)
{
	printf("skipped %s.%s: [%s] %s\n", current_file->name, current->name,
	       capability, why);
	exit(EXIT_SKIPPED);
}

static bool
is_wanted(const struct file *f, const struct t *t)
{
	char name[2 * NAME_SIZE];

	snprintf(name, sizeof(name), "%s.%s", f->name, t->name);
	for (char **word = words; *word != NULL; word++)
		if (strstr(name, *word) != NULL)
			return true;
	return *words == NULL;
}

static bool
has_wanted(const struct file *f)
{
	for (const struct t *t = f->tests; t != NULL; t = t->next)
		if (is_wanted(f, t))
			return true;
	return false;
}

static bool
is_debugged(void)
{
	const char *forks = getenv("T_FORK");

	return forks != NULL && *forks == '0';
}

/* At idle priority, a test may wait for a processor for any length of time. */
static void
limit_time(void)
{
	const struct itimerval limit = { .it_value.tv_sec = TEST_MAX_S };

	setitimer(sched_getscheduler(0) == SCHED_IDLE ? ITIMER_VIRTUAL
						      : ITIMER_REAL,
		  &limit, NULL);
}

static enum outcome
run_test(const struct t *t)
{
	int status = 0;
	pid_t pid;

	if (t->is_long && getenv("TEST_LONG") == NULL)
		return LEFT;
	current = t;
	if (is_debugged()) {
		t->run();
		return PASSED;
	}
	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		limit_time();
		t->run();
		exit(0);
	}
	if (pid < 0 || waitpid(pid, &status, 0) != pid)
		return FAILED;
	if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_SKIPPED)
		return SKIPPED;
	if (WIFSIGNALED(status) &&
	    (WTERMSIG(status) == SIGALRM || WTERMSIG(status) == SIGVTALRM))
		fprintf(stderr, "%s took more than %d s\n", t->name,
			TEST_MAX_S);
	return status == 0 ? PASSED : FAILED;
}

static void
run_file(const struct file *f)
{
	current_file = f;
	for (const struct t *t = f->tests; t != NULL; t = t->next) {
		enum outcome outcome;

		if (!is_wanted(f, t))
			continue;
		outcome = run_test(t);
		f->count[outcome]++;
		if (outcome == FAILED)
			fprintf(stderr, "not ok %s.%s\n", f->name, t->name);
	}
}

static double
now_s(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void
start_file(struct file *f)
{
	f->began_s = now_s();
	/* A file of tests replaces memfd_create(). */
	f->said = (int)syscall(SYS_memfd_create, "stderr", MFD_CLOEXEC);
	fflush(NULL);
	f->pid = fork();
	check(f->said >= 0 && f->pid >= 0);
	if (f->pid > 0)
		return;
	dup2(f->said, STDERR_FILENO);
	for (const struct file *other = files; other <= f; other++)
		if (other->pid > 0 || other == f)
			close(other->said);
	run_file(f);
	exit(0);
}

static void
show(int fd)
{
	char piece[4096];
	ssize_t n;

	lseek(fd, 0, SEEK_SET);
	while ((n = read(fd, piece, sizeof(piece))) > 0)
		fwrite(piece, 1, (size_t)n, stderr);
}

static double
seconds_of(struct timeval time)
{
	return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

static void
await_a_file(void)
{
	int status = 0;
	struct rusage used;
	const pid_t pid = wait4(-1, &status, 0, &used);
	struct file *f = files;

	check(pid > 0);
	for (; f->pid != pid; f++)
		check(f + 1 < files + file_count);
	if (status != 0 || f->count[FAILED] > 0)
		show(f->said);
	if (status != 0) {
		fprintf(stderr, "not ok %s: its process crashed\n", f->name);
		f->count[FAILED]++;
	}
	printf("ran %s (%.1f s, %.1f s busy, %d passed, %d failed)\n", f->name,
	       now_s() - f->began_s,
	       seconds_of(used.ru_utime) + seconds_of(used.ru_stime),
	       f->count[PASSED], f->count[FAILED]);
	fflush(stdout);
	close(f->said);
	f->pid = 0;
}

/* More than there are processors, because many wait. */
static void
run_files(void)
{
	const long at_once = sysconf(_SC_NPROCESSORS_ONLN) + 1;
	long running = 0;

	for (struct file *f = files; f < files + file_count; f++) {
		if (!has_wanted(f))
			continue;
		if (is_debugged()) {
			run_file(f);
			continue;
		}
		for (; running >= at_once; running--)
			await_a_file();
		start_file(f);
		running++;
	}
	while (running-- > 0)
		await_a_file();
}

static int
slowest_first(const void *a, const void *b)
{
	const struct file *x = a, *y = b;

	if (x->expected_s != y->expected_s)
		return x->expected_s > y->expected_s ? -1 : 1;
	return strcmp(x->name, y->name);
}

static void
sort_files(void)
{
	FILE *times = fopen("test/times", "re");
	char line[NAME_SIZE], *name;

	while (times != NULL && fgets(line, sizeof(line), times) != NULL) {
		const double seconds = strtod(line, &name);

		name += strspn(name, " ");
		name[strcspn(name, " \n")] = '\0';
		for (size_t i = 0; i < file_count; i++)
			if (strcmp(files[i].name, name) == 0)
				files[i].expected_s = seconds;
	}
	if (times != NULL)
		fclose(times);
	qsort(files, file_count, sizeof(*files), slowest_first);
}

/* Root starts again, where it cannot change the machine. If that is impossible,
 * the tests that need root are skipped. */
static void
seal(int argc, char **argv)
{
	char *again[FILES_MAX] = { (char *)SEALED, (char *)"--if-possible" };

	if (geteuid() != 0 || getenv("SWARM_SEALED") != NULL)
		return;
	check(argc < FILES_MAX - 2);
	memcpy(again + 2, argv, (size_t)argc * sizeof(*argv));
	execv(SEALED, again);
	fprintf(stderr, "cannot run " SEALED ": %s; go to the project's top\n",
		strerror(errno));
	exit(1);
}

int
main(int argc, char **argv)
{
	int sum[OUTCOMES] = { 0 };
	int(*counts)[OUTCOMES] =
		mmap(NULL, FILES_MAX * sizeof(sum), PROT_READ | PROT_WRITE,
		     MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	seal(argc, argv);
	check(counts != MAP_FAILED);
	words = argv + 1;
	sort_files();
	for (size_t i = 0; i < file_count; i++)
		files[i].count = counts[i];
	run_files();
	for (size_t i = 0; i < file_count; i++)
		for (int outcome = 0; outcome < OUTCOMES; outcome++)
			sum[outcome] += counts[i][outcome];
	if (sum[LEFT] > 0)
		printf("left %d long tests\n", sum[LEFT]);
	printf("%d passed, %d failed, %d skipped\n", sum[PASSED], sum[FAILED],
	       sum[SKIPPED]);
	return sum[FAILED] != 0;
}
