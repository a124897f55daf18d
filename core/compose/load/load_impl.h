/* load_impl.h - the parts of compose_load(). Each returns -EINVAL if it fails,
 * with a message that includes the source location. */
#ifndef CORE_COMPOSE_LOAD_LOAD_IMPL_H
#define CORE_COMPOSE_LOAD_LOAD_IMPL_H

#include "core/base/map.h"
#include "core/compose/compose.h"
#include "core/compose/load/vars.h"

#define LOAD_FILES_MAX 1000   /* files read for one stack */
#define LOAD_DEPTH_MAX 16     /* files that include or extend each other */
#define LOAD_COPIES_MAX 10000 /* volumes that volumes_from copies */

struct loader {
	const struct compose_input *in;
	struct arena *a;
	struct strings *notices;
	struct err *e;
	struct compose_project *project;
	/* The lists of documents that load_project() has read, by path.
	 * Standard input can be read only once. */
	struct map parsed;
	uint32_t file_count; /* files read so far */
	uint32_t copied_count;
	struct kept kept;
	struct map extended; /* struct doc of files with services to extend */
};

/* A file that is being read. */
struct source {
	const struct source *up; /* the file that needs this one, or NULL */
	const char *path;	 /* as shown in messages */
	/* base for relative paths; "": the current folder */
	const char *folder;
	struct vars *vars;
};

/* ---- load.c -------------------------------------------------------------- */

/* Returns the path that a file in folder names. */
const char *load_path(struct loader *l, const char *folder, const char *path);
const char *load_folder(struct loader *l, const char *path);
/* Reads variable values from the files in list (a string, a list or NULL),
 * relative to from. Without such files, reads s->folder/.env if it exists. */
int load_variables(struct loader *l, const struct source *s,
		   const struct doc *list, const char *from);
/* Reads the files of --env-file, or .env in the first file's directory. */
int load_env_files(struct loader *l, const struct source *s);
/* Reads the list of a file's documents. by names the file, or is NULL. */
int load_parse(struct loader *l, const struct source *s, const struct doc *by,
	       struct doc **ret);
/* Reads a file, fills in its variables, checks it and merges its documents. */
int load_read(struct loader *l, const struct source *s, const struct doc *by,
	      struct doc **ret);
/* Like load_read(), but also loads the files that it includes and the services
 * that it extends. The result is merged into *base, which is NULL for the first
 * file. */
int load_file(struct loader *l, const struct source *s, const struct doc *by,
	      struct doc **base);

/* Merges over into base, also by the tags of its members. base is NULL for the
 * first file. */
int load_merge(struct loader *l, struct doc *base, struct doc *over);
/* Merges a member of a section, such as a service, over a copy of base. */
int load_put_over(struct loader *l, const char *section, const struct doc *base,
		  struct doc *member);

/* ---- the others ---------------------------------------------------------- */

/* Sets l->project. */
int load_project(struct loader *l, struct vars *v);
/* Removes the comments of commands, and gives "build" its long form. */
void load_prepare(struct loader *l, const struct vars *v, struct doc *d);
/* Replaces volumes_from with volumes. Of two with one target, the later one
 * stays. */
int load_volumes(struct loader *l, struct doc *d);
int load_includes(struct loader *l, const struct source *s, struct doc *d);
int load_extends(struct loader *l, const struct source *s, struct doc *d);
/* Reads the env files of the services into their environment, and gives values
 * to variables that are only named there. */
int load_environments(struct loader *l, const struct source *s, struct doc *d);
/* Removes the services of profiles that are not selected. */
int load_profiles(struct loader *l, const struct vars *v, struct doc *d);
/* Makes the relative paths of a file absolute. Those of env files stay as they
 * are in the first files, because they were read. */
void load_rebase(struct loader *l, const struct source *s, struct doc *d);

#endif
