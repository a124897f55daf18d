/*
 * driver.h - carries out EFFECT_UPKEEP: gets the release from other nodes, runs
 * the job (job.h), and replaces the daemon by the program on trial.
 */
#ifndef NET_DAEMON_UPKEEP_DRIVER_H
#define NET_DAEMON_UPKEEP_DRIVER_H

#include "core/model/rollout.h"

struct daemon;

/* Call it after the flags were read, which overwrites a token in argv. */
void upkeep_driver_init(struct daemon *d, int argc, char **argv);
/* Call it before any child is started. During a trial, it changes d->self to
 * the path at which this program is going to be installed. */
void upkeep_driver_open(struct daemon *d);
struct upkeep_reports *upkeep_driver_reports(struct daemon *d, struct arena *a);
void upkeep_driver_start(struct daemon *d, const struct upkeep_order *o);
/* Call this when everything but the loop is closed. It does not return if the
 * daemon has stopped to try a new binary, unless a signal asked it to stop. */
void upkeep_driver_close(struct daemon *d, bool was_signalled);

#endif
