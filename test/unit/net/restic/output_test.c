/* output_test.c - what restic prints, and what it is given. */
#include "net/restic/output.h"

#include <string.h>

#include "core/protocol/backup/order.h"
#include "test/t.h"

#define REST "00000000000000000000000000000000000000000000000000000000"

T(a_list_is_sorted_and_has_only_valid_ids)
{
	owned(restic_output_fini) struct restic_output o = { 0 };

	restic_output_read(&o, "[{\"id\":\"bbbbbbbb" REST
			       "\",\"time\":\"1970-01-01T01:00:20+01:00\"},"
			       "{\"id\":\"aaaaaaaa" REST
			       "\",\"time\":\"1970-01-01T00:00:10.5Z\"}]");
	EQ(o.snapshots.count, 2);
	EQ(o.snapshots.v[1].id[0], 'b');
	restic_output_read(&o, "[{\"id\":\"--flag\"}]");
	OK(!o.has_list);
	restic_output_read(&o, "null");
	OK(o.has_list);
}

#define FILE_ERROR(why)                                                        \
	"{\"message_type\":\"error\",\"error\":{\"message\":" why "}}"

T(a_deleted_file_hides_no_other_error)
{
	owned(restic_output_fini) struct restic_output o = { 0 };

	restic_output_read_error(
		&o, FILE_ERROR("\"lstat a: no such file or directory\""));
	restic_output_read_error(&o, FILE_ERROR("\"read b: I/O error\""));
	restic_output_read_error(&o, FILE_ERROR("no JSON"));
	EQ(o.file_errors, 3);
	EQ(o.vanished, 1);
	EQ_STR(o.other.msg, "read b: I/O error");
}

T(a_failed_login_by_ssh_has_a_remedy_without_the_words_of_ssh)
{
	owned(restic_output_fini) struct restic_output o = { 0 };
	struct err e;

	restic_output_read_error(&o, "Fatal: unable to start the sftp session, "
				     "error: read |0: file already closed");
	(void)restic_output_explain(&o, &e);
	OK(strstr(e.msg, "the host key in the credentials") != NULL);
}

T(a_failure_is_reported_by_its_cause)
{
	static const struct {
		const char *line;
		enum restic_failure want;
	} rows[] = {
		{ "Fatal: unable to open config file: Stat: Access Denied.",
		  RESTIC_REFUSED },
		{ "Fatal: unable to open config file: dial tcp: refused",
		  RESTIC_UNREACHABLE },
		{ "Fatal: unable to open config file: no such file",
		  RESTIC_MISSING },
		{ "{\"message_type\":\"exit_error\",\"message\":\"Fatal: wrong "
		  "password\"}",
		  RESTIC_WRONG_KEY },
		{ "Save(<data/1>) returned error, retrying after 1s: no space "
		  "left on device",
		  RESTIC_FULL },
		{ "unable to create lock in backend: repository is already "
		  "locked",
		  RESTIC_LOCKED },
		{ "subprocess ssh: Host key verification failed.",
		  RESTIC_REFUSED },
		{ "Fatal: repository contains errors", RESTIC_DAMAGED },
		{ "StreamPack: 503 Service Unavailable", RESTIC_OTHER },
		{ "panic", RESTIC_OTHER },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(restic_output_fini) struct restic_output o = { 0 };
		struct err e;

		T_ROW(rows[i].line);
		restic_output_read_error(&o, rows[i].line);
		EQ(restic_output_explain(&o, &e), rows[i].want);
	}
}

T(only_a_request_that_keeps_failing_ends_a_run)
{
	owned(restic_output_fini) struct restic_output o = { 0 };

	restic_output_read_error(&o,
				 "Save(<data/1>), retrying after 9.5s: 503");
	OK(!o.is_hopeless);
	restic_output_read_error(&o,
				 "Save(<data/1>), retrying after 1m2s: 503");
	OK(o.is_hopeless);
}

T(credentials_have_variables_and_files)
{
	static const char *const wrong[] = { "hunter2",
					     "RESTIC_PASSWORD=hunter2",
					     "[~/../hunter2]\n" };
	owned(arena_fini) struct arena a = { 0 };
	struct backup_credentials c;
	struct err e;

	EQ(backup_credentials_read(
		   "# keys\r\nexport A=\"b=c\"\r\n[~/x]\n[remote]\n[~/y]\n", &a,
		   &c, &e),
	   0);
	EQ_STR(c.variables.v[0].value, "b=c");
	EQ(c.files.count, 2);
	EQ_STR(c.files.v[0].value, "[remote]\n");
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
		OK(backup_credentials_read(wrong[i], &a, &c, &e) < 0);
		OK(strstr(e.msg, "hunter2") == NULL);
	}
}

T(a_repository_has_a_back_end_and_no_password)
{
	struct err e;

	EQ(backup_check_repository("sftp://me@nas:22//srv", &e), 0);
	EQ(backup_check_repository("s3:http://nas:9000/bucket", &e), 0);
	EQ(backup_check_repository("s3:nas/bucket", &e), 0);
	OK(backup_check_repository("s3:https://nas:9000", &e) < 0);
	OK(backup_check_repository("s3:https://nas/", &e) < 0);
	OK(backup_check_repository("s3:nas", &e) < 0);
	OK(backup_check_repository("https://nas/bucket", &e) < 0);
	OK(backup_check_repository("rest:https://me:pw@nas/", &e) < 0);
}

T(credentials_may_be_pasted)
{
	static const char *const want[] = { "ann", "a#b", "c # d", "", "e f" };
	owned(arena_fini) struct arena a = { 0 };
	struct backup_credentials c;
	struct err e;

	EQ(backup_credentials_read("A=ann \nB=a#b # old\nC='c # d' # it's\nD= "
				   "#\nE= e f\n[~/key]\r\nx\r\ny",
				   &a, &c, &e),
	   0);
	for (size_t i = 0; i < ARRAY_LEN(want); i++)
		EQ_STR(c.variables.v[i].value, want[i]);
	EQ_STR(c.files.v[0].value, "x\ny\n");
}

T(a_refused_attribute_is_no_damaged_file)
{
	owned(restic_output_fini) struct restic_output o = { 0 };

	restic_output_read_error(
		&o, "ignoring error for /data/a b: xattr.LSet /restore/data/a "
		    "b security.NTACL: operation not permitted");
	restic_output_read_error(&o, "ignoring error for /data/../x: EOF");
	restic_output_read_error(&o, "ignoring error for /data/c: EOF");
	EQ_STR(o.bad_attribute, "security.NTACL");
	EQ(o.bad_files.count, 1);
}

T(a_missing_program_names_the_setting)
{
	owned(restic_output_fini) struct restic_output o = { 0 };
	struct err e;

	restic_output_read_error(
		&o,
		"Fatal: exec: \"rclone\": executable file not found in $PATH");
	(void)restic_output_explain(&o, &e);
	OK(strstr(e.msg, "--backup-image") != NULL);
}

T(lines_of_credentials_may_end_with_cr_alone)
{
	owned(arena_fini) struct arena a = { 0 };
	struct backup_credentials c;
	struct err e;

	EQ(backup_credentials_read("A=1\rB=2\r[~/key]\rx\ry", &a, &c, &e), 0);
	EQ(c.variables.count, 2);
	EQ_STR(c.variables.v[1].value, "2");
	EQ(c.files.count, 1);
	EQ_STR(c.files.v[0].value, "x\ny\n");
}
