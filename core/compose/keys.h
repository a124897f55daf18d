/*
 * keys.h - all keys of the Compose specification, as a table: which values a
 * key takes, how two files are merged there, and how it is converted.
 *
 * The path of a key contains neither user-chosen names nor list indexes:
 * "services.ports.target" is the target of a port of a service. A member of
 * KEY_NAMED or KEY_OBJECTS has its parent's path.
 */
#ifndef CORE_COMPOSE_KEYS_H
#define CORE_COMPOSE_KEYS_H

#include "core/base/arena.h"

/* The types of values, and how each is merged if an override file also sets the
 * key. */
enum key_type {
	/* Scalars; the override replaces them. */
	KEY_TEXT = 1, /* numbers and booleans are taken as they are written */
	KEY_NUMBER,   /* at least 0, also as text */
	KEY_INTEGER,  /* the same, but negative, too */
	KEY_RATIO,
	KEY_BOOL,
	KEY_DURATION, /* "1m30s" */
	KEY_BYTES,    /* "64m", or a number */
	KEY_CPUS,     /* "0.5" */
	KEY_MODE,     /* of a file: 0444, also as text */
	/* A command: a text that is split like a command line, or a list of
	 * words. The override replaces it. */
	KEY_WORDS,
	/* A list of texts, or one text. The lists are joined. */
	KEY_TEXTS,
	/* The same, or a map: "db: 10.0.0.5" is the text "db=10.0.0.5". */
	KEY_HOSTS,
	/* Texts by name: a map, or a list of NAME=VALUE. Merged by name. */
	KEY_PAIRS,
	/* A map with keys of this table. Merged by key. */
	KEY_RECORD,
	/* Records with user-chosen names. Merged by name, then by key. */
	KEY_NAMED,
	/* Like KEY_NAMED, with values that may be absent; or a list of names.
	 * The override replaces each key that it has. */
	KEY_NAMES,
	/* As KEY_NAMED, but in a stack file the override replaces a whole
	 * record. */
	KEY_OBJECTS,
	/* Numbers or records by name. The override replaces a whole value. */
	KEY_LIMITS,
	/* A list of texts and records. Each has an identity: see merge.c. */
	KEY_PARTS,
	KEY_ANY, /* not read; the override replaces it */
};

enum key_fate {
	KEY_USED = 1,
	KEY_SILENT,  /* without effect, as everybody expects */
	KEY_REFUSED, /* unless it is false or empty */
};

struct key {
	uint8_t type, fate; /* enum key_type, enum key_fate */
	uint8_t len;	    /* of path */
	const char *path;
	/* KEY_USED: the field that gets the value, in the record that the
	 * service, port, volume and so on becomes ("TaskTemplate.Runtime" in
	 * struct service_spec); NULL if convert*.c reads the key.
	 * KEY_REFUSED: what to write instead. */
	const char *to;
};

/* Returns the key with this name below parent (NULL: the top), or NULL. */
const struct key *key_below(const struct key *parent, const char *name);
/* Returns the key with this prefix whose field is the longest prefix of a path
 * such as "UpdateConfig.Delay", or NULL. */
const struct key *key_of_field(const char *prefix, const char *field);
/* Returns the key below parent ("services.deploy"; "": the top) with a similar
 * name, for "did you mean", or NULL. */
const char *key_near(const char *parent, const char *name);
/* Returns the path of a record that takes the key ("services.deploy" for
 * "replicas"), if possible one below parent, or NULL. */
const char *key_home(const char *parent, const char *name, struct arena *a);
#endif
