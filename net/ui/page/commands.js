// commands.js - lists and actions of the owner's page. Both are command lines
// that "swarm ui" runs, if net/ui/commands.c allows them.
'use strict';

const DRY_RUN = ' --dry-run ';
const LIST_MS = 4000; // a list that is shown is read again after this time
const SESSION_MS = 30000; // an administrator may change the role
const OUTPUT_MAX = 20000; // characters of an action that are shown

// ---- the user -----------------------------------------------------------

/** @type {Session | undefined} */
let session;
let sessionDue = 0, allowed = /$./;

// Returns whether the user's role allows a command line or a request, such as
// "shell". The patterns are those of net/ui/commands.c.
/** @param {string} line */
const may = (line) => allowed.test(line);

// A failure leaves the last answer; poll() reports a lost connection.
async function readSession() {
	if (!hasToken || session && Date.now() < sessionDue)
		return;
	const isFirst = !session;
	sessionDue = Date.now() + SESSION_MS;
	session = await send('session', { signal: AbortSignal.timeout(ASK_MS) }).then((a) => a.json()).catch(() => session);
	if (!session)
		return;
	const { Name, Role, Stacks } = session.User;
	allowed = new RegExp(`^(${session.May.join('|').replace(/[*#]/g, '.+')})$`);
	say($('cluster'), session.Cluster || 'swarm');
	flag($('cluster'), 'named', session.Cluster);
	$('user').replaceChildren(Name && make('b', {}, `${Name} `), Role);
	$('user').title = Stacks.length > 0 ? `Stacks: ${Stacks.join(', ')}` : 'All stacks';
	$('user').hidden = false;
	if (isFirst && may('doctor'))
		examine();
}

// ---- commands -----------------------------------------------------------

// Passes the output to put as it comes. Returns the exit code, or NaN.
/** @param {string} line @param {(text: string) => void} put @param {AbortSignal} signal */
async function run(line, put, signal) {
	// The server refuses a name with "%", so no name is cut off or split.
	const query = line.replace(/[^\w .*/=:-]/g, '%').replaceAll(' ', '+');
	// With the page's policy, no-referrer, a browser may send "Origin: null".
	const answer = await send(`command?${query}`,
		{ method: 'POST', referrerPolicy: 'strict-origin', signal });
	const reader = must(answer.body).pipeThrough(new TextDecoderStream()).getReader();
	for (let end = ''; ;) {
		const { done, value } = await reader.read();
		if (done)
			return parseInt(end.slice(1));
		const [, text, rest] = must(/^([^\0]*)(.*)$/s.exec(end + value));
		end = rest;
		put(text);
	}
}

// ---- lists --------------------------------------------------------------

/** @type {Map<string, Listing>} */
const lists = new Map(); // of this view, by command line
/** @param {string} text */
const jsonLines = (text) => text.split('\n').filter((l) => /^\[?{/.test(l)).flatMap((l) => JSON.parse(l));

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
		const isWell = await run(line, (piece) => text += piece, l.stop.signal) === 0;
		// "problems" fails while there are any, and its list is whole.
		l.error = isWell || /^{.*}\n$/s.test(text) ? '' : text;
		l.rows = l.error ? l.rows : jsonLines(text);
	} catch (e) {
		l.error = failure(e).message || 'The cluster is not responding.';
	}
	clearTimeout(timer);
	l.due = Date.now() + everyMs;
	drawSoon();
}

// Returns the command's last output, and runs it again when due.
/** @param {string} line */
function listing(line, everyMs = LIST_MS) {
	const l = lists.get(line) || { due: 0 };
	lists.set(line, l);
	if (l.due <= Date.now() && !document.hidden && may(line))
		readList(l, line, everyMs);
	return l;
}

/** @param {string} line */
const rowsOf = (line) => /** @type {Words[]} */ (listing(line).rows || []);

// Returns draw(rows), or false if the user may not see them.
/**
 * @template [T=Words]
 * @param {string} line
 * @param {(rows: T[]) => Child} draw
 * @param {{ everyMs?: number }} [options]
 */
function listed(line, draw, { everyMs } = {}) {
	const l = listing(line, everyMs);
	if (!may(line))
		return false;
	if (l.error && !(trouble && l.rows)) // then the whole page is marked as old
		return make('p', { className: 'warn' }, l.error);
	return make('div', {}, l.rows ? draw(/** @type {T[]} */ (l.rows)) : remark('Loading …'));
}

/** @param {string} title @param {string} line @param {(rows: Words[]) => Child} draw @param {Child} [button] */
const listSection = (title, line, draw, button) => may(line) &&
	make('section', {}, make('header', {}, make('h3', {}, title), button), listed(line, draw));

// A section that is left out while it has no rows.
/** @param {string} title @param {string} line @param {(row: Words) => boolean} test @param {Columns<Words>} columns */
const summary = (title, line, test, columns) => make('div', {},
	(rowsOf(line).some(test) || listing(line).error && !trouble || null) && listSection(title, line, (list) => table(list.filter(test), columns)));

// ---- actions ------------------------------------------------------------

/** @param {Service} d @param {number} n */
function scaleEffect(d, n) {
	if (n >= d.Replicas)
		return n === d.Replicas ? `It has ${count(n, 'task')} now.` : `Starts ${count(n - d.Replicas, 'more task')}.`;
	return n === 0 ? 'Stops all tasks. The service will be unavailable.' : `Stops ${d.Replicas - n} of ${d.Replicas} tasks.`;
}

/** @param {Host} d */
function drainEffect(d) {
	return dataOf(nodes).some((o) => o.ID !== d.ID && o.State === 'ready' && o.Availability === 'active') ?
		'Stops the tasks of this host, and moves them and their volumes to other hosts.' :
		'Stops the tasks of this host. No other host can run them, so all services will stop.';
}

/** @param {Service} d */
const gap = (d) => d.Replicas === 1 ? ' With only one task, the service may be briefly unavailable.' : '';

/** @param {Words} r */
const siteOf = (r) => r.URL.replace(/^\w+:\/\//, '');

// Each returns what the dialog says about an object. n is the number typed. A
// line with --dry-run runs at once, and the user confirms what it shows.
const ACTIONS = {
	/** @type {ActionOn<Service>} */
	scale: (d, n = d.Replicas) => ({ verb: 'Scale', line: `service scale ${d.Name}=${n}`, number: n,
		interrupts: n < d.Replicas, effect: scaleEffect(d, n) }),
	/** @type {ActionOn<Service>} */
	restart: (d) => ({ verb: 'Restart', line: `service update --force ${d.Name}`, interrupts: true,
		effect: `Replaces every task, as an update does.${gap(d)}` }),
	/** @type {ActionOn<Service>} */
	rollBack: (d) => ({ verb: 'Roll back', line: `service rollback --dry-run ${d.Name}`, interrupts: true,
		effect: `Undoes the last update, and replaces the tasks that it changed.${gap(d)}` }),
	/** @type {ActionOn<Named>} */
	rollBackStack: (d) => ({ verb: 'Roll back', line: `stack rollback --dry-run ${d.Name}`, interrupts: true,
		effect: 'Undoes the last deployment, and replaces the tasks that it changed. Data is not rolled back.' }),
	/** @type {ActionOn<Named>} */
	stop: (d) => ({ verb: 'Stop', line: `stack stop --stack ${d.Name}`, interrupts: true,
		effect: 'Stops all services, and keeps their settings and data. Routes show the maintenance page.' }),
	/** @type {ActionOn<Named>} */
	start: (d) => ({ verb: 'Start', line: `stack start --stack ${d.Name}`, effect: 'Starts the services that are stopped.' }),
	/** @type {ActionOn<Version>} */
	returnTo: (d) => ({ verb: 'Roll back', title: `Roll ${d.Name} back to revision ${d.To}`, line: `stack rollback --dry-run --to ${d.To} ${d.Name}`,
		interrupts: true, effect: 'Undoes all later changes, and replaces the tasks that they changed. Data is not rolled back.' }),
	/** @type {ActionOn<Version>} */
	restore: (d) => ({ verb: 'Roll back with data', title: `Roll ${d.Name} back to restore point ${d.To}`, line: `stack rollback --dry-run --with-data --to ${d.To} ${d.Name}`,
		interrupts: true, effect: 'Stops the stack, and rolls back its services and its data.' }),
	/** @type {ActionOn<Version>} */
	changes: (d) => ({ verb: 'Changes', title: `Revision ${d.To} of ${d.Name}`, line: `stack history ${d.Name} ${d.To}`, onlyReads: true, effect: '' }),
	/** @type {ActionOn<Named>} */
	makePoint: (d) => ({ verb: 'Create restore point', title: `Create a restore point of ${d.Name}`, line: `stack point create ${d.Name}`,
		interrupts: true, effect: 'Saves the current version of the stack, with a snapshot of its data. Its tasks may be paused for a moment.' }),
	/** @type {ActionOn<Named>} */
	drill: (d) => ({ verb: 'Test restore', line: `backup drill ${d.Name}`,
		effect: 'Starts an isolated copy of the stack from its latest backups, checks it, and removes it.' }),
	// With --on, this could choose a former copy if the volume's host returns.
	/** @type {ActionOn<Named | Words>} */
	promote: (v) => ({ verb: 'Promote', title: `Promote the standby of ${v.Name}`, line: `volume promote --dry-run --accept data:${v.Name} ${v.Name}`,
		interrupts: true, effect: 'If the volume\'s host is down, power it off first, or it may keep accepting writes. Services switch to the newest standby. Writes that it has not received are lost.' }),
	/** @type {ActionOn<Words>} */
	maintain: (r) => ({ verb: 'Begin maintenance', title: `Maintenance of ${siteOf(r)}`, line: `route maintenance on ${siteOf(r)}`,
		interrupts: true, effect: 'All visitors of this address, and of the paths below it, get a maintenance page with status 503. The tasks keep running.' }),
	/** @type {ActionOn<Words>} */
	reopen: (r) => ({ verb: 'End maintenance', title: `Maintenance of ${r.Maintenance}`, line: `route maintenance off ${r.Maintenance}`,
		effect: 'Visitors can reach the service again.' }),
	/** @type {ActionOn<Named & { Key?: string }>} */
	acknowledge: (p) => ({ verb: 'Acknowledge', title: 'Acknowledge the loss', line: `problems --acknowledge ${p.Key}`,
		effect: 'The loss is no longer listed as a problem. No data is changed or deleted.' }),
	/** @type {ActionOn<Service>} */
	run: (d) => ({ verb: 'Run', line: `service run ${d.Name}`, effect: 'Runs the job now.' }),
	/** @type {ActionOn<Host>} */
	drain: (d) => ({ verb: 'Drain', line: `node drain ${hostKey(d)}`, interrupts: true, effect: drainEffect(d) }),
	/** @type {ActionOn<Host>} */
	activate: (d) => ({ verb: 'Activate', line: `node activate ${hostKey(d)}`, effect: 'Lets this host accept tasks again.' }),
	/** @type {ActionOn<Words>} */
	backUp: (v) => ({ verb: 'Back up', line: `volume backup --on ${v.Node} ${v.Name}`, interrupts: true,
		effect: 'Stores a copy in the backup target. Tasks that use the data may be paused for a moment.' }),
	/** @type {ActionOn<Words>} */
	backups: (v) => ({ verb: 'List backups', title: `Backups of ${v.Name}`, line: `volume backups --on ${v.Node} ${v.Name}`,
		effect: `Reads the list from the backup target. To restore one: swarm volume restore --at ID ${v.Name}` }),
	backUpCluster: () => ({ verb: 'Back up the cluster', line: 'backup create',
		effect: 'Stores services, networks and secrets in the backup target. Volumes are backed up separately.' }),
};

/** @template {Partial<Named>} T @param {ActionOn<T>} action @param {T} d */
const actionButton = (action, d) => may(action(d).line) &&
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
	const a = action(d), number = $('replicas'), looksFirst = a.onlyReads || a.line.includes(DRY_RUN);
	performing.abort();
	describe(a);
	say($('action-title'), a.title || `${a.verb} ${d.Name || ''}`);
	say($('confirm'), a.verb);
	say($('cancel'), 'Cancel');
	$('action-changes').replaceChildren();
	say($('action-output'), '');
	say($('action-result'), '');
	$('confirm').hidden = $('confirm').disabled = false;
	flag($('action'), 'wide', looksFirst);
	$('action-number').hidden = number.disabled = a.number === undefined;
	number.value = String(a.number ?? '');
	number.oninput = () => number.validity.valid && describe(action(d, number.valueAsNumber));
	$('action').showModal();
	(!number.disabled ? number : a.interrupts ? $('cancel') : $('confirm')).focus();
	if (!number.disabled)
		number.select();
	if (looksFirst)
		preview(a);
}

/** @param {string} tone @param {string} text */
const tell = (tone, text) => $('action-result').replaceChildren(toned(tone, text));

// Returns the command that makes the changes of a dry run, or why there is none.
// A rollback names its plan, so the managers refuse it after any other change.
/** @param {string} line @param {number} code @param {string} [plan] */
function confirmedLine(line, code, plan) {
	if (code === 0)
		return line.includes(' rollback ') ? { why: 'Nothing would change.' } : { line: line.replace(DRY_RUN, ' ') };
	if (code !== 2 || !plan)
		return { why: 'This is not possible now.' };
	return { line: line.replace(DRY_RUN, ` --expect ${plan} `) };
}

// Returns whether the managers would refuse the changes of this dry run.
/** @param {string} line @param {AbortSignal} signal */
async function isRefused(line, signal) {
	const asJson = line.replace(DRY_RUN, ` --format json${DRY_RUN}`);
	let text = '';
	if (!may(asJson))
		return false;
	await run(asJson, (piece) => text += piece, signal);
	return jsonLines(text)[0]?.Impacts?.some((/** @type {Words} */ x) => ['refused', 'forbidden'].includes(x.Verdict));
}

/** @param {Action} a */
async function preview(a) {
	const stop = performing = new AbortController();
	let text = '';
	$('confirm').disabled = true;
	$('confirm').hidden = Boolean(a.onlyReads);
	say($('cancel'), a.onlyReads ? 'Close' : 'Cancel');
	tell('quiet', 'Loading …');
	const code = await run(a.line, (piece) => text += piece, stop.signal).catch((e) => (text = failure(e).message, NaN));
	const refused = code === 2 && await isRefused(a.line, stop.signal).catch(() => false);
	if (stop.signal.aborted)
		return;
	// The plan must come from the same run as the changes that the user sees.
	const [, changes = text, plan] = code === 2 && /^(.*\n|)[^\n]* --expect (\w+)\n$/s.exec(text) || [];
	const { line, why = '' } = a.onlyReads ? {} :
		refused ? { why: 'This change is destructive. To accept the risk, use a terminal.' } : confirmedLine(a.line, code, plan);
	$('action-changes').replaceChildren(...plain(changes).split('\n').filter(Boolean).map((l) => make('div', {}, l)));
	tell('warn', why);
	if (line)
		describe({ ...a, line });
	$('confirm').disabled = !line;
}

/** @param {string} line */
async function perform(line) {
	const stop = new AbortController(), output = $('action-output');
	/** @param {string} text */
	const put = (text) => {
		say(output, (output.textContent + plain(text)).slice(-OUTPUT_MAX));
		output.scrollTop = output.scrollHeight;
	};
	$('confirm').hidden = $('confirm').disabled = $('replicas').disabled = true;
	performing = stop;
	say($('cancel'), 'Close');
	$('cancel').focus();
	tell('quiet', 'Running … Closing this dialog does not cancel the operation.');
	try {
		const good = await run(line, put, stop.signal) === 0;
		tell(good ? 'good' : 'bad', good ? '✓ Done.' : '✕ The command failed.');
	} catch (e) {
		if (!stop.signal.aborted)
			tell('bad', failure(e).status ? `✕ The command failed. ${failure(e).message}` : 'The connection to "swarm ui" was lost. The command may have taken effect.');
	}
	lists.forEach((l) => l.due = l.due === Infinity ? l.due : 0);
	drawSoon();
}

// This event may come so late that the next dialog is open.
$('action').addEventListener('close', () => $('action').open || performing.abort());
$('cancel').addEventListener('click', () => $('action').close());
