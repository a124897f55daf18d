/*
 * store.h - the persistent state of a node: an LMDB environment, and a tail
 * file of limited size for changes that are not in LMDB yet. Both are in
 * ROOT/state.
 *
 * A writer thread owns both. It writes all waiting batches as one record of the
 * tail, with one write and one sync. When the tail is nearly full, its contents
 * go to LMDB in one transaction. An idle store writes nothing.
 *
 * The store keeps a reserve: space that is allocated to LMDB's file beyond its
 * end. No other program can take it, so the store can keep writing on a full
 * disk. It is renewed as the file grows, whenever the disk has space.
 *
 * Values are sealed (ChaCha20-Poly1305) with a data key, which is in
 * ROOT/state/key, mode 0600. Table and key are authenticated with each value,
 * so a value that was damaged, swapped or forged is detected. The data key
 * itself may be sealed with an unlock key, which is not stored on the disk.
 */
#ifndef STORE_STORE_H
#define STORE_STORE_H

#include "core/base/err.h"
#include "core/node/disk_batch.h"

struct store;

/*
 * Called on the writer thread with a sentence when the disk is full, and with
 * NULL when there is space again.
 */
typedef void (*store_full_fn)(void *ctx, const char *why);

/* Called when the reserve cannot be renewed, and when it is whole again: on the
 * writer thread, or from store_wipe(). */
typedef void (*store_reserve_fn)(void *ctx, bool whole);

/* Called on the writer thread when all batches up to number seq are on the
 * disk. */
typedef void (*store_done_fn)(void *ctx, uint64_t seq);

/* Called on the writer thread. why is NULL on success; otherwise it says what
 * failed, and the keys are unchanged. */
typedef void (*store_lock_fn)(void *ctx, const char *why);

#define STORE_LOCK_LEN 32 /* bytes of an unlock key */

/*
 * Opens or creates the store below root, checks it completely and reads it.
 * Creates root with mode 0700 if it is missing. On failure, existing files are
 * unchanged and e is a whole sentence:
 * - -EBUSY: another daemon uses it (with its PID);
 * - -EPROTO: not a swarm store, or of a newer version;
 * - -EIO: damaged (with table and key);
 * - -EROFS, -ENOSPC: read-only or full;
 * - -ENOMEM: too little memory to check it;
 * - -ENOKEY: locked. *ret is set nevertheless, and keeps other daemons from
 *   using the store. Nothing was read. Before store_unlock(), only store_wipe()
 *   and store_close() may be called.
 */
int store_open(const char *root, store_done_fn done, void *ctx,
	       struct store **ret, struct stored *ret_stored, struct err *e);

/*
 * Checks that the disk with root is mounted. Fails with -ENODEV if root
 * contains no state and fstab ("/etc/fstab") has a mount point for root or a
 * directory above it that is not in mounts ("/proc/self/mounts").
 */
int store_check_mounted(const char *root, const char *fstab, const char *mounts,
			struct err *e);

/* Unlocks a locked store and reads it. Fails with -EACCES if the key is wrong.
 * After any failure the store is still locked. The caller wipes unlock_key. */
int store_unlock(struct store *s, const uint8_t unlock_key[STORE_LOCK_LEN],
		 struct stored *ret_stored, struct err *e);

/*
 * Seals the data key with unlock_key (copied), or stores it in clear text if
 * unlock_key is NULL. If the data key was in clear text until now, it is
 * replaced by a new one, and all values are rewritten between batches.
 * Otherwise only the key file is written. fn is called when everything is done:
 * once per call, unless the store is closed before. After a crash in between,
 * the store opens with unlock_key and continues the rewrite.
 */
void store_relock(struct store *s, const uint8_t unlock_key[STORE_LOCK_LEN],
		  store_lock_fn fn, void *ctx);

/*
 * Submits a batch, which is freed when it is written. Batches are written in
 * order; all waiting ones are written together or not at all. Entries must
 * follow the last one without a gap (see batch.h).
 *
 * A full disk matters only when the reserve and the tail are used up; then the
 * write is retried every second. Any other error, such as EIO, terminates the
 * process with fatal(): nothing was acknowledged, and the next start reads what
 * is on the disk.
 */
void store_submit(struct store *s, const struct batch *b);

/* Sets the functions to call when the disk is full, with the ctx of
 * store_open(). Call it before the first batch. */
void store_on_full(struct store *s, store_full_fn full,
		   store_reserve_fn reserve);

/* Deletes everything, for swarm leave, and creates a new key in clear text.
 * Works on a locked store, too. Waits for the writer. */
int store_wipe(struct store *s, struct err *e);

/* Writes all submitted batches unless the disk is full, stops the thread and
 * frees s, which may be NULL. */
void store_close(struct store *s);

#endif
