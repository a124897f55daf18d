// commands.js - lists and actions of the owner's page. Both are command lines
// that "swarm ui" runs, if net/ui/commands.c allows them.
'use strict';

const LIST_MS = 4000; // a list that is shown is read again after this time
const OUTPUT_MAX = 20000; // characters of an action that are shown

// Passes the output to put as it comes. Returns whether the command succeeded.
async function run(line, put, signal) {
	// With the page's policy, no-referrer, a browser may send "Origin: null".
	const answer = await send(`command?${line.replaceAll(' ', '+')}`,
		{ method: 'POST', referrerPolicy: 'strict-origin', signal });
	const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
	for (let end = ''; ;) {
		const { done, value } = await reader.read();
		if (done)
			return end === '\x000';
		const [, text, rest] = /^([^\0]*)(.*)$/s.exec(end + value);
		end = rest;
		put(text);
	}
}

// ---- lists --------------------------------------------------------------

const lists = new Map(); // of this view: line -> { rows, error, due, stop }
const jsonLines = (text) => text.split('\n').filter((l) => l.startsWith('{')).map((l) => JSON.parse(l));

function forgetLists() {
	lists.forEach((l) => l.stop?.abort());
	lists.clear();
}

async function readList(l, line, everyMs) {
	let text = '';
	l.due = Infinity;
	l.stop = new AbortController();
	const timer = setTimeout(() => l.stop.abort(new DOMException('', 'TimeoutError')), 2 * ASK_MS);
	try {
		l.error = await run(line, (piece) => text += piece, l.stop.signal) ? '' : text;
		l.rows = jsonLines(text);
	} catch (e) {
		l.error = e.message || 'The cluster does not answer.';
	}
	clearTimeout(timer);
	l.due = Date.now() + everyMs;
	drawSoon();
}

// Returns draw(rows) for the command's last output, and runs it again when due.
// explain(error) may return what is shown instead of an error.
function listed(line, draw, { everyMs = LIST_MS, explain } = {}) {
	const l = lists.get(line) || { due: 0 };
	lists.set(line, l);
	if (l.due <= Date.now() && !document.hidden)
		readList(l, line, everyMs);
	if (l.error)
		return explain?.(l.error) || make('p', { className: 'warn' }, l.error);
	return make('div', {}, l.rows ? draw(l.rows) : remark('Loading …'));
}

// ---- actions ------------------------------------------------------------

function scaleEffect(d, n) {
	if (n >= d.Replicas)
		return n === d.Replicas ? `It has ${count(n, 'task')} now.` : `Starts ${count(n - d.Replicas, 'more task')}.`;
	return n === 0 ? 'Stops all tasks. The service no longer answers.' : `Stops ${d.Replicas - n} of ${d.Replicas} tasks.`;
}

function drainEffect(d) {
	return dataOf(nodes).some((o) => o.ID !== d.ID && o.State === 'ready' && o.Availability === 'active') ?
		'Stops the tasks of this host, and moves them and their volumes to other hosts.' :
		'Stops the tasks of this host. No other host can take them, so all services stop.';
}

const gap = (d) => d.Replicas === 1 ? ' With only one task, the service may not answer meanwhile.' : '';

// Each returns what the dialog says about an object. n is the number typed.
const ACTIONS = {
	scale: (d, n = d.Replicas) => ({ verb: 'Scale', line: `service scale ${d.Name}=${n}`, number: n,
		interrupts: n < d.Replicas, effect: scaleEffect(d, n) }),
	restart: (d) => ({ verb: 'Restart', line: `service update --force ${d.Name}`, interrupts: true,
		effect: `Replaces every task, as an update does.${gap(d)}` }),
	rollBack: (d) => ({ verb: 'Roll back', line: `service rollback ${d.Name}`, interrupts: true,
		effect: `Undoes the last update, and replaces the tasks that have it.${gap(d)}` }),
	rollBackStack: (d) => ({ verb: 'Roll back', line: `stack rollback ${d.Name}`, interrupts: true,
		effect: 'Undoes the last deployment, and replaces the tasks that it changed.' }),
	run: (d) => ({ verb: 'Run', line: `service run ${d.Name}`, effect: 'Runs the job now.' }),
	drain: (d) => ({ verb: 'Drain', line: `node drain ${hostKey(d)}`, interrupts: true, effect: drainEffect(d) }),
	activate: (d) => ({ verb: 'Activate', line: `node activate ${hostKey(d)}`, effect: 'Lets this host take tasks again.' }),
	backUp: (v) => ({ verb: 'Back up', line: `volume backup --on ${v.Node} ${v.Name}`, interrupts: true,
		effect: 'Stores a copy in the target of backups. Tasks that use the data may be paused for a moment.' }),
	backups: (v) => ({ verb: 'List backups', title: `Backups of ${v.Name}`, line: `volume backups --on ${v.Node} ${v.Name}`,
		effect: 'Starts a task that reads the list from the target of backups.' }),
	backUpCluster: () => ({ verb: 'Back up the cluster', line: 'backup create',
		effect: 'Stores services, networks and secrets in the target of backups. Volumes have backups of their own.' }),
};

const actionButton = (action, d = {}) => mayAll &&
	make('button', { type: 'button', className: 'act', onclick: () => propose(action, d) }, `${action(d).verb} …`);

function describe(a) {
	say($('action-command'), `swarm ${a.line}`);
	say($('action-effect'), a.effect);
	flag($('action'), 'interrupts', a.interrupts);
	$('action-form').onsubmit = (e) => {
		e.preventDefault();
		perform(a.line);
	};
}

// Nothing runs before the user confirms, and Enter alone interrupts nothing.
function propose(action, d) {
	const a = action(d), number = $('replicas');
	describe(a);
	say($('action-title'), a.title || `${a.verb} ${d.Name || ''}`);
	say($('confirm'), a.verb);
	say($('cancel'), 'Cancel');
	say($('action-output'), '');
	say($('action-result'), '');
	$('confirm').hidden = $('confirm').disabled = false;
	$('action-number').hidden = number.disabled = a.number === undefined;
	number.value = a.number ?? '';
	number.oninput = () => number.validity.valid && describe(action(d, number.valueAsNumber));
	$('action').showModal();
	(!number.disabled ? number : a.interrupts ? $('cancel') : $('confirm')).focus();
	if (!number.disabled)
		number.select();
}

async function perform(line) {
	const stop = new AbortController(), output = $('action-output');
	const tell = (tone, text) => $('action-result').replaceChildren(toned(tone, text));
	const put = (text) => {
		say(output, (output.textContent + plain(text)).slice(-OUTPUT_MAX));
		output.scrollTop = output.scrollHeight;
	};
	$('confirm').hidden = $('confirm').disabled = $('replicas').disabled = true;
	$('action').onclose = () => stop.abort();
	say($('cancel'), 'Close');
	$('cancel').focus();
	tell('quiet', 'Running … If you close this, what has begun goes on.');
	try {
		const good = await run(line, put, stop.signal);
		tell(good ? 'good' : 'bad', good ? '✓ Done.' : '✕ The command failed.');
	} catch (e) {
		if (!stop.signal.aborted)
			tell('bad', e.status ? e.message : 'The connection to "swarm ui" was lost. The command may have taken effect.');
	}
}

$('cancel').addEventListener('click', () => $('action').close());
