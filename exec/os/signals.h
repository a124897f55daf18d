/* signals.h - resetting signal handling, and the names of signals. */
#ifndef EXEC_OS_SIGNALS_H
#define EXEC_OS_SIGNALS_H

#include "core/base/signal_name.h"

/* Call before exec: unblocks all signals and resets them to their defaults. */
void signals_reset(void);

#endif
