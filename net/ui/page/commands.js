// commands.js - lists and actions of the owner's page. Both are command lines
// that "swarm ui" runs, if net/ui/commands.c allows them.
'use strict';

const LIST_MS = 4000; // a list that is shown is read again after this time
const OUTPUT_MAX = 20000; // characters of an action that are shown

// Passes the output to put as it comes. Returns whether the command succeeded.
/** @param {string} line @param {(text: string) => void} put @param {AbortSignal} signal */
async function run(line, put, signal) {
	// With the page's policy, no-referrer, a browser may send "Origin: null".
	const answer = await send(`command?${line.replaceAll(' ', '+')}`,
		{ method: 'POST', referrerPolicy: 'strict-origin', signal });
	const reader = must(answer.body).pipeThrough(new TextDecoderStream()).getReader();
	for (let end = ''; ;) {
		const { done, value } = await reader.read();
		if (done)
			return end === '\x000';
		const [, text, rest] = must(/^([^\0]*)(.*)$/s.exec(end + value));
		end = rest;
		put(text);
	}
}

// ---- lists --------------------------------------------------------------

/** @type {Map<string, Listing>} */
const lists = new Map(); // of this view, by command line
/** @param {string} text */
const jsonLines = (text) => text.split('\n').filter((l) => l.startsWith('{')).map((l) => JSON.parse(l));

function forgetLists() {
	lists.forEach((l) => l.stop?.abort());
	lists.clear();
}

/** @param {Listing} l @param {string} line @param {number} everyMs */
async function readList(l, line, everyMs) {
	let text = '';
	l.due = Infinity;
	l.stop = new AbortController();
	const timer = setTimeout(() => l.stop?.abort(new DOMException('', 'TimeoutError')), 2 * ASK_MS);
	try {
		const isWell = await run(line, (piece) => text += piece, l.stop.signal);
		// "problems" fails while there are any, and its list is whole.
		l.error = isWell || /^{.*}\n$/s.test(text) ? '' : text;
		l.rows = jsonLines(text);
	} catch (e) {
		l.error = failure(e).message || 'The cluster does not answer.';
	}
	clearTimeout(timer);
	l.due = Date.now() + everyMs;
	drawSoon();
}

// Returns draw(rows) for the command's last output, and runs it again when due.
// explain(error) may return what is shown instead of an error.
/**
 * @template [T=Words]
 * @param {string} line
 * @param {(rows: T[]) => Child} draw
 * @param {{ everyMs?: number, explain?: (error: string) => Child }} [options]
 */
function listed(line, draw, { everyMs = LIST_MS, explain } = {}) {
	const l = lists.get(line) || { due: 0 };
	lists.set(line, l);
	if (l.due <= Date.now() && !document.hidden)
		readList(l, line, everyMs);
	if (l.error)
		return explain?.(l.error) || make('p', { className: 'warn' }, l.error);
	return make('div', {}, l.rows ? draw(/** @type {T[]} */ (l.rows)) : remark('Loading …'));
}

// ---- actions ------------------------------------------------------------

/** @param {Service} d @param {number} n */
function scaleEffect(d, n) {
	if (n >= d.Replicas)
		return n === d.Replicas ? `It has ${count(n, 'task')} now.` : `Starts ${count(n - d.Replicas, 'more task')}.`;
	return n === 0 ? 'Stops all tasks. The service no longer answers.' : `Stops ${d.Replicas - n} of ${d.Replicas} tasks.`;
}

/** @param {Host} d */
function drainEffect(d) {
	return dataOf(nodes).some((o) => o.ID !== d.ID && o.State === 'ready' && o.Availability === 'active') ?
		'Stops the tasks of this host, and moves them and their volumes to other hosts.' :
		'Stops the tasks of this host. No other host can take them, so all services stop.';
}

/** @param {Service} d */
const gap = (d) => d.Replicas === 1 ? ' With only one task, the service may not answer meanwhile.' : '';

// Each returns what the dialog says about an object. n is the number typed.
const ACTIONS = {
	/** @type {ActionOn<Service>} */
	scale: (d, n = d.Replicas) => ({ verb: 'Scale', line: `service scale ${d.Name}=${n}`, number: n,
		interrupts: n < d.Replicas, effect: scaleEffect(d, n) }),
	/** @type {ActionOn<Service>} */
	restart: (d) => ({ verb: 'Restart', line: `service update --force ${d.Name}`, interrupts: true,
		effect: `Replaces every task, as an update does.${gap(d)}` }),
	/** @type {ActionOn<Service>} */
	rollBack: (d) => ({ verb: 'Roll back', line: `service rollback ${d.Name}`, interrupts: true,
		effect: `Undoes the last update, and replaces the tasks that have it.${gap(d)}` }),
	/** @type {ActionOn<Named>} */
	rollBackStack: (d) => ({ verb: 'Roll back', line: `stack rollback ${d.Name}`, interrupts: true,
		effect: 'Undoes the last deployment, and replaces the tasks that it changed.' }),
	/** @type {ActionOn<Service>} */
	run: (d) => ({ verb: 'Run', line: `service run ${d.Name}`, effect: 'Runs the job now.' }),
	/** @type {ActionOn<Host>} */
	drain: (d) => ({ verb: 'Drain', line: `node drain ${hostKey(d)}`, interrupts: true, effect: drainEffect(d) }),
	/** @type {ActionOn<Host>} */
	activate: (d) => ({ verb: 'Activate', line: `node activate ${hostKey(d)}`, effect: 'Lets this host take tasks again.' }),
	/** @type {ActionOn<Words>} */
	backUp: (v) => ({ verb: 'Back up', line: `volume backup --on ${v.Node} ${v.Name}`, interrupts: true,
		effect: 'Stores a copy in the target of backups. Tasks that use the data may be paused for a moment.' }),
	/** @type {ActionOn<Words>} */
	backups: (v) => ({ verb: 'List backups', title: `Backups of ${v.Name}`, line: `volume backups --on ${v.Node} ${v.Name}`,
		effect: 'Starts a task that reads the list from the target of backups.' }),
	backUpCluster: () => ({ verb: 'Back up the cluster', line: 'backup create',
		effect: 'Stores services, networks and secrets in the target of backups. Volumes have backups of their own.' }),
};

/** @template {Partial<Named>} T @param {ActionOn<T>} action @param {T} d */
const actionButton = (action, d) => mayAll &&
	make('button', { type: 'button', className: 'act', onclick: () => propose(action, d) }, `${action(d).verb} …`);

/** @param {Action} a */
function describe(a) {
	say($('action-command'), `swarm ${a.line}`);
	say($('action-effect'), a.effect);
	flag($('action'), 'interrupts', a.interrupts);
	$('action-form').onsubmit = (e) => {
		e.preventDefault();
		perform(a.line);
	};
}

let performing = new AbortController(); // stops reading the last action's output

// Nothing runs before the user confirms, and Enter alone interrupts nothing.
/** @template {Partial<Named>} T @param {ActionOn<T>} action @param {T} d */
function propose(action, d) {
	const a = action(d), number = $('replicas');
	performing.abort();
	describe(a);
	say($('action-title'), a.title || `${a.verb} ${d.Name || ''}`);
	say($('confirm'), a.verb);
	say($('cancel'), 'Cancel');
	say($('action-output'), '');
	say($('action-result'), '');
	$('confirm').hidden = $('confirm').disabled = false;
	$('action-number').hidden = number.disabled = a.number === undefined;
	number.value = String(a.number ?? '');
	number.oninput = () => number.validity.valid && describe(action(d, number.valueAsNumber));
	$('action').showModal();
	(!number.disabled ? number : a.interrupts ? $('cancel') : $('confirm')).focus();
	if (!number.disabled)
		number.select();
}

/** @param {string} line */
async function perform(line) {
	const stop = new AbortController(), output = $('action-output');
	/** @param {string} tone @param {string} text */
	const tell = (tone, text) => $('action-result').replaceChildren(toned(tone, text));
	/** @param {string} text */
	const put = (text) => {
		say(output, (output.textContent + plain(text)).slice(-OUTPUT_MAX));
		output.scrollTop = output.scrollHeight;
	};
	$('confirm').hidden = $('confirm').disabled = $('replicas').disabled = true;
	performing = stop;
	say($('cancel'), 'Close');
	$('cancel').focus();
	tell('quiet', 'Running … If you close this, what has begun goes on.');
	try {
		const good = await run(line, put, stop.signal);
		tell(good ? 'good' : 'bad', good ? '✓ Done.' : '✕ The command failed.');
	} catch (e) {
		if (!stop.signal.aborted)
			tell('bad', failure(e).status ? failure(e).message : 'The connection to "swarm ui" was lost. The command may have taken effect.');
	}
}

// This event may come so late that the next dialog is open.
$('action').addEventListener('close', () => $('action').open || performing.abort());
$('cancel').addEventListener('click', () => $('action').close());
