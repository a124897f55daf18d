/* image_test.c - loading archives and directories, pulls, and logins. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/cli/image/credentials.h"
#include "exec/archive/tar_writer.h"
#include "test/unit/net/cli/fake.h"

T(the_name_of_an_archive_is_sent)
{
	static const struct {
		const char *file, *name;
	} rows[] = {
		{ "nginx.tar", "nginx" },
		{ "nginx.tar.gz", "nginx" },
		{ "nginx-1.25.tgz", "nginx-1.25" },
		{ "box.tar.zst", "box" },
		{ "box", "box" },
	};
	static const struct fake_answer none[] = { { NULL, 0, NULL, 0 } };
	char dir[] = "/tmp/swarm-cli-XXXXXX", path[64], line[96], want[96];

	OK(mkdtemp(dir) != NULL);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct fake f;

		T_ROW(rows[i].file);
		snprintf(path, sizeof(path), "%s/%s", dir, rows[i].file);
		close(open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
		snprintf(line, sizeof(line), "image load -i %s", path);
		snprintf(want, sizeof(want),
			 "POST /images/load?name=%s&quiet=true \n",
			 rows[i].name);
		EQ(fake_run(&f, none, line), 1);
		EQ_STR(buf_cstr(&f.sent), want);
		fake_fini(&f);
		unlink(path);
	}
	rmdir(dir);
}

T(a_directory_is_sent_as_an_archive)
{
	char request[96];
	const struct fake_answer load[] = {
		{ request, 200,
		  "{\"status\":\"Loading layer\",\"progressDetail\":{"
		  "\"current\":1,\"total\":2},\"id\":\"x\"}\r\n"
		  "{\"stream\":\"Loaded image: a:b\\n\"}\r\n",
		  0 },
		{ NULL, 0, NULL, 0 },
	};
	char dir[] = "/tmp/CLI-tar-XXXXXX", path[64], line[96];
	struct fake f;
	size_t begin;
	int fd;

	OK(mkdtemp(dir) != NULL);
	snprintf(path, sizeof(path), "%s/file", dir);
	fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
	EQ(write(fd, "hello", 5), 5);
	close(fd);
	snprintf(request, sizeof(request),
		 "POST /images/load?name=%s&quiet=true", dir + strlen("/tmp/"));
	snprintf(line, sizeof(line), "image load -i %s", dir);
	EQ(fake_run(&f, load, line), 0);
	EQ_STR(f.out, "Loaded image: a:b\n");
	begin = strlen(request) + 1;
	/* a header, a block of data, two final blocks, a newline */
	EQ(f.sent.len, begin + 4 * 512 + 1);
	EQ_STR(f.sent.p + begin, "file");
	EQ(memcmp(f.sent.p + begin + 257, "ustar", 6), 0);
	EQ(memcmp(f.sent.p + begin + 512, "hello", 6), 0);
	fake_fini(&f);
	unlink(path);
	snprintf(path, sizeof(path), "%s/pipe", dir);
	EQ(mkfifo(path, 0600), 0);
	EQ(fake_run(&f, load, line), 1);
	snprintf(request, sizeof(request),
		 "%s: pipe is not a file, directory or symbolic link\n", dir);
	EQ_STR(f.err, request);
	fake_fini(&f);
	unlink(path);
	rmdir(dir);
}

T(reports_of_the_loader_are_printed)
{
	static const struct fake_answer load[] = {
		{ "POST /images/load?name=null&quiet=true", 200,
		  "{\"errorDetail\":{\"message\":\"bad digest\"},\"error\":"
		  "\"bad digest\"}\n",
		  0 },
		{ NULL, 0, NULL, 0 },
	};
	struct fake f;

	EQ(fake_run(&f, load, "image load -i /dev/null"), 1);
	EQ_STR(f.err, "bad digest\n");
	fake_fini(&f);
	EQ(fake_run(&f, load, "image load -i /nonexistent"), 1);
	EQ_STR(f.err, "open /nonexistent: No such file or directory\n");
	fake_fini(&f);
}

T(a_pull_is_printed_like_dockers)
{
	static const struct fake_answer pull[] = {
		{ "POST /images/create?fromImage=docker.io%2Flibrary%2Fnginx&"
		  "tag=latest",
		  200,
		  "{\"status\":\"Pulling from nginx\",\"progressDetail\":{},"
		  "\"id\":\"latest\"}\r\n"
		  "{\"status\":\"Downloading\",\"progressDetail\":{"
		  "\"current\":1,\"total\":2},\"id\":\"x\"}\r\n"
		  "{\"status\":\"Digest: d\"}\r\n",
		  0 },
		{ NULL, 0, NULL, 0 },
	};
	static const struct fake_answer refusal[] = {
		{ "POST /images/create?fromImage=h%3A1%2Fa%2Fb&tag=2", 404,
		  "{\"message\":\"no such image\"}", 0 },
		{ NULL, 0, NULL, 0 },
	};
	struct fake f;

	EQ(fake_run(&f, pull, "pull nginx"), 0);
	EQ_STR(f.out, "latest: Pulling from nginx\nDigest: d\n"
		      "docker.io/library/nginx:latest\n");
	fake_fini(&f);
	EQ(fake_run(&f, pull, "image pull -q nginx"), 0);
	EQ_STR(f.out, "docker.io/library/nginx:latest\n");
	fake_fini(&f);
	EQ(fake_run(&f, refusal, "pull h:1/a/b:2"), 1);
	EQ_STR(f.err, "Error response from daemon: no such image\n");
	fake_fini(&f);
	EQ(fake_run(&f, refusal, "pull a:b:c"), 1);
	OK(strstr(f.err, "invalid reference") != NULL);
	fake_fini(&f);
}

T(the_login_of_a_registry_is_found)
{
	static const char config[] =
		"{\"auths\":{\"https://index.docker.io/v1/"
		"\":{\"auth\":\"dTpodWI=\"},"
		"\"h:1\":{\"auth\":\"dTpvbmU=\"},\"https://t/v2/\":{\"auth\":"
		"\"dTp0d286\"},\"empty\":{}},\"credsStore\":\"x\"}";
	static const struct {
		const char *registry, *want; /* password */
	} rows[] = {
		{ "docker.io", "hub" }, { "h:1", "one" },  { "t", "two:" },
		{ "h", NULL },		{ "empty", NULL },
	};
	char dir[] = "/tmp/swarm-cli-XXXXXX", path[64];
	struct registry_auth auth;
	struct arena a = { 0 };
	FILE *f;

	OK(mkdtemp(dir) != NULL);
	EQ(setenv("DOCKER_CONFIG", dir, 1), 0);
	OK(credentials_for("h:1", &a) == NULL);
	snprintf(path, sizeof(path), "%s/config.json", dir);
	f = fopen(path, "w");
	fputs(config, f);
	fclose(f);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].registry);
		auth = (struct registry_auth){ 0 };
		EQ(registry_auth_read(credentials_for(rows[i].registry, &a), &a,
				      &auth),
		   rows[i].want != NULL);
		EQ_STR(auth.password, rows[i].want);
	}
	EQ(unsetenv("DOCKER_CONFIG"), 0);
	unlink(path);
	rmdir(dir);
	arena_fini(&a);
}
