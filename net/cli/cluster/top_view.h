/*
 * top_view.h - what "swarm top" shows of the cluster: problems, hosts,
 * services and events, each in a pane that can be sorted and scrolled. Pure: it
 * draws an answer of the daemon as text.
 */
#ifndef NET_CLI_CLUSTER_TOP_VIEW_H
#define NET_CLI_CLUSTER_TOP_VIEW_H

#include <jansson.h>

#include "core/base/arena.h"
#include "core/base/buf.h"

enum top_pane { TOP_PROBLEMS, TOP_HOSTS, TOP_SERVICES, TOP_EVENTS, TOP_PANES };

#define TOP_FILTER_MAX 64

/* The object that a row is about. */
struct top_subject {
	char type[16]; /* "service"; "": none */
	char id[72];
};

struct top_view {
	int width, height;  /* of the terminal; height 0: as long as needed */
	enum top_pane pane; /* that the keys are for */
	struct top_order {
		size_t column;
		bool reverse;
		/* Both are corrected when they are drawn. */
		size_t first;  /* row on top */
		size_t cursor; /* row that Enter opens */
	} order[TOP_PANES];
	struct top_subject open; /* its details replace the panes */
	size_t open_first;	 /* their line on top */
	bool typing;		 /* the filter */
	char filter[TOP_FILTER_MAX];
	/* {"problems":[..],"nodes":[..],"services":[..],"events":[..],
	 * "error":"..","details":{..}}; the lists as the API gives them. Or
	 * NULL: nothing was received yet. */
	json_t *data;
};

/* Handles what was typed: a character, or the name of a special key. Returns
 * false to quit. */
enum top_key {
	TOP_KEY_UP = 256,
	TOP_KEY_DOWN,
	TOP_KEY_PAGE_UP,
	TOP_KEY_PAGE_DOWN,
	TOP_KEY_HOME,
	TOP_KEY_END,
	TOP_KEY_ESCAPE,
};
bool top_view_key(struct top_view *v, int key);
/* Reads the next key of what a terminal sent. Returns its length. */
size_t top_key_read(const char *p, size_t len, int *ret);

/* Appends the lines, each with its newline. With a height, there are exactly as
 * many, and some are marked. */
#define TOP_TITLE "\x1b[1m"
#define TOP_CHOSEN "\x1b[1;4m" /* the title of the active pane */
#define TOP_CURSOR "\x1b[7m"
#define TOP_ALARM "\x1b[31m"
#define TOP_PLAIN "\x1b[m"
void top_view_draw(struct top_view *v, struct buf *out);

/* top.c: shows the cluster until the user quits, or once if there is no
 * terminal. Returns enum cli_exit. */
struct cli;
int cluster_top(struct cli *cli);
/* top_details.c: asks the daemon, and returns {"id":..,"lines":[..]}. Each line
 * has a "text", and may be a "title" or an "alarm". problems may be NULL. */
json_t *top_details(struct cli *cli, const struct top_subject *of,
		    const json_t *problems);

#endif
