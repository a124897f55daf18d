/*
 * verify.h - compares a copy that is to be deleted with its successor on
 * another host; see core/manager/homes/successor.h. Neither is changed, and the
 * successor may be in use. The old copy's side speaks first (left).
 *
 *   HELLO version     HELLO version, secret
 *   survey, END       END len: the result; reason: the first damaged file
 */
#ifndef EXEC_COPIER_MIRROR_VERIFY_H
#define EXEC_COPIER_MIRROR_VERIFY_H

#include "core/protocol/volume/volume_report.h"
#include "exec/copier/copier.h"

/* dir is that of the old copy. Sets comparison and damaged_file, in a. */
int verify_copy(int dir, const struct copier_stream *stream, struct arena *a,
		struct volume_fact *ret, struct err *e);
/* data has the successor's files. */
int verify_serve(int data, const struct copier_stream *stream, struct err *e);

#endif
