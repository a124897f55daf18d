/*
 * upload.h - loads an image without the layers that the daemon has. The daemon
 * gets an archive whose manifest names all layers; the loader takes those that
 * are missing from its own store.
 */
#ifndef NET_CLI_IMAGE_UPLOAD_H
#define NET_CLI_IMAGE_UPLOAD_H

#include "net/cli/command.h"

/* Bytes in memory, or else in the file at path, or else in fd. */
struct piece {
	const char *p;
	uint64_t offset, size;
	const char *path;
	int fd;
};

/* A tar archive that is put together while it is read. */
struct pieces {
	struct piece *v;
	uint32_t count;
	uint64_t size;
};

void pieces_add_file(struct pieces *to, const char *name, struct piece content,
		     struct arena *a);
void pieces_end(struct pieces *to, struct arena *a);
/* Returns the SHA-256 of all pieces in s. */
struct sha256;
int pieces_hash(const struct pieces *all, struct sha256 *s, struct err *e);

struct upload_layer {
	const char *id;	   /* the diff ID */
	struct pieces tar; /* none: another layer is the same */
};

struct upload {
	const char *name; /* with a tag */
	struct piece config;
	LIST_OF(struct upload_layer) layers;
	const char *shown; /* in the progress */
	/* The result: */
	uint32_t sent_count;
	uint64_t sent_bytes;
};

int upload_image(struct cli *cli, struct upload *u, struct err *e);

#endif
