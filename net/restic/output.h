/* output.h - reads what restic prints, of version 0.14 and later. No I/O. */
#ifndef NET_RESTIC_OUTPUT_H
#define NET_RESTIC_OUTPUT_H

#include "core/protocol/backup/catalog.h"

#define RESTIC_LINE_MAX (32U << 20) /* the list of snapshots is one line */
#define RESTIC_ID_LEN 64
#define RESTIC_RETRIES "retrying after "
#define RESTIC_NAMES_MAX 20000

/* The parsed output of one run so far. Start with zeros, and free it with
 * restic_output_fini(). */
struct restic_output {
	struct arena arena;
	unsigned version;	  /* 0.18.1: 18 */
	const char *version_text; /* in arena; or NULL */
	bool has_list;
	struct backup_snapshots snapshots; /* the oldest first */
	uint64_t done_bytes, total_bytes, added_bytes;
	char snapshot_id[RESTIC_ID_LEN + 1]; /* of a new one; may be short */
	/* The message with which restic exited, the last message about a
	 * retried request, and the first other message on its standard
	 * error. */
	struct err fatal, retry, other;
	/* The number of errors about single files, and how many of those say
	 * that the file has vanished. */
	uint64_t file_errors, vanished;
	/* One request keeps failing. restic would keep retrying for 15
	 * minutes. */
	bool is_hopeless;
	bool cannot_forget; /* restic 0.18 exits with 0 nevertheless */
	bool has_trouble;   /* with the target, of a kind that passes */
	bool has_damage;
	bool skips_snapshot; /* a list omits an unreadable snapshot */
	bool has_tried_all;  /* a restore continued despite errors */
	/* Each has at most RESTIC_NAMES_MAX. Files are below BACKUP_DATA. */
	struct strings bad_packs, bad_files;
	const char *bad_attribute; /* the first that cannot be set; or NULL */
};

/* line has no newline. Lines that cannot be read are skipped. */
void restic_output_read(struct restic_output *o, const char *line);
void restic_output_read_error(struct restic_output *o, const char *line);
void restic_output_fini(struct restic_output *o);

enum restic_failure {
	RESTIC_OTHER = 1,
	RESTIC_LOCKED,
	RESTIC_EXISTS,
	RESTIC_WRONG_KEY,
	RESTIC_REFUSED,
	RESTIC_FULL,
	RESTIC_UNREACHABLE,
	RESTIC_MISSING,
	RESTIC_DAMAGED,
};
/* For a run that has failed. e says why, and what to do. */
enum restic_failure restic_output_explain(const struct restic_output *o,
					  struct err *e);

#endif
