// actions.js - the buttons that change the cluster, and their dialog.
'use strict';

const DRY_RUN = ' --dry-run ';
const ROLLBACK_EFFECT = 'Makes the changes below, and no others. Data is not rolled back.';
const KEEP_EFFECT = 'The failure is no longer listed as a problem. No task is replaced.';
const OUTPUT_MAX = 20000; // characters of an action that are shown
const FOLLOWED_MAX = 2; // running actions; a browser has only six connections

// ---- actions ------------------------------------------------------------

/** @type {(d: Service, n: number) => boolean} */
const addsWriter = (d, n) => Boolean(d.SharesWrites) && n > Math.max(1, d.Replicas);

/** @param {Service} d @param {number} n */
function scaleEffect(d, n) {
	if (addsWriter(d, n))
		return `Starts ${count(n - d.Replicas, 'more task')}. All replicas on a host write to the same volume. That corrupts the data of a program that must be its only writer, such as a database.`;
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
		interrupts: n < d.Replicas || addsWriter(d, n), effect: scaleEffect(d, n) }),
	/** @type {ActionOn<Service>} */
	scaleUp: (d, n = 1) => ({ ...ACTIONS.scale(d, n), verb: 'Start' }),
	/** @type {ActionOn<Service>} */
	restart: (d) => ({ verb: 'Restart', line: `service update --force ${d.Name}`, interrupts: true,
		effect: `Replaces every task, as an update does.${gap(d)}` }),
	/** @type {ActionOn<Service>} */
	rollBack: (d) => ({ verb: 'Roll back', line: `service rollback --dry-run ${d.Name}`, interrupts: true,
		effect: `Makes the changes below, and no others.${gap(d)}` }),
	/** @type {ActionOn<Named>} */
	keep: (d) => ({ verb: 'Keep this version', title: `Keep the running version of ${d.Name}`, line: `service update ${d.Name}`, effect: KEEP_EFFECT }),
	/** @type {ActionOn<Named>} */
	keepStack: (d) => ({ ...ACTIONS.keep(d), line: `stack rollback --dry-run ${d.Name}`, keeps: true }),
	/** @type {ActionOn<Named>} */
	rollBackStack: (d) => ({ verb: 'Roll back', line: `stack rollback --dry-run ${d.Name}`, interrupts: true,
		effect: ROLLBACK_EFFECT }),
	/** @type {ActionOn<Named>} */
	stop: (d) => ({ verb: 'Stop', line: `stack stop --stack ${d.Name}`, interrupts: true,
		effect: 'Stops all services, and keeps their settings and data. Routes show the maintenance page.' }),
	/** @type {ActionOn<Named>} */
	start: (d) => ({ verb: 'Start', line: `stack start --stack ${d.Name}`, effect: 'Starts the services that are stopped.' }),
	/** @type {ActionOn<Version>} */
	returnTo: (d) => ({ verb: 'Roll back', title: `Roll ${d.Name} back to revision ${d.To}`, line: `stack rollback --dry-run --to ${d.To} ${d.Name}`,
		interrupts: true, effect: (d.hasFailed ? `Revision ${d.To} failed, and may fail again. ` : '') + ROLLBACK_EFFECT }),
	/** @type {ActionOn<Version>} */
	restore: (d) => ({ verb: 'Roll back with data', title: `Roll ${d.Name} back to restore point ${d.To}`, line: `stack rollback --dry-run --with-data --to ${d.To} ${d.Name}`,
		interrupts: true, effect: 'Stops the stack, and rolls back its services and its data.' }),
	// Reading the backup target takes seconds, so the list is only read on request.
	/** @type {ActionOn<Named>} */
	listTimes: (d) => ({ verb: 'Restore from backup', title: `Backups and restore points of ${d.Name}`, line: `backup ls --format json ${d.Name}`,
		onlyReads: true, effect: '', columns: {
			Time: (x) => clock(Date.parse(x.Time)), Source: (x) => lines([x.Source, x.Status && toned('warn', x.Status)]), Revision: (x) => x.Revision,
			Test: (x) => toned(x.Test === 'failed' ? 'bad' : 'good', x.Test),
			'': (x) => buttons(actionButton(ACTIONS.restoreTime, { Name: d.Name, To: x.ID })) } }),
	/** @type {ActionOn<Version>} */
	restoreTime: (d) => ({ verb: 'Restore', title: `Restore ${d.Name} to ${d.To}`, line: `backup restore --dry-run --at ${d.To} ${d.Name}`,
		interrupts: true, effect: 'Restores the services and the data of the stack. Its current state is kept as a restore point.' }),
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
	backups: (v) => ({ verb: 'List backups', title: `Backups of ${v.Name}`, line: `volume backups --format json --on ${v.Node} ${v.Name}`,
		onlyReads: true, columns: { ID: (x) => x.ID, Time: (x) => clock(Date.parse(x.Time)), Age: (x) => x.Age },
		effect: `To restore one: swarm volume restore --at ID ${v.Name}` }),
	backUpCluster: () => ({ verb: 'Back up the cluster', line: 'backup create',
		effect: 'Stores services, networks and secrets in the backup target. Volumes are backed up separately.' }),
};

/** @template {Partial<Named>} T @param {ActionOn<T>} action @param {T} d */
const actionButton = (action, d) => may(action(d).line) &&
	make('button', { type: 'button', className: 'act', onclick: () => propose(action, d) }, `${action(d).verb} …`);

// ---- the dialog ---------------------------------------------------------

let dialogUse = new AbortController(); // ends when the dialog is closed or reused
/** @type {Set<AbortController>} */
const followed = new Set(); // actions whose output is being read, the oldest first

/** @param {string} tone @param {string} text */
const tell = (tone, text) => $('action-result').replaceChildren(toned(tone, text));

// Without a line, there is nothing to confirm.
/** @param {Partial<Action>} a */
function describe({ line = '', effect = '', interrupts }) {
	say($('action-command'), line && `swarm ${line}`);
	say($('action-effect'), effect);
	flag($('action'), 'interrupts', interrupts);
	$('confirm').disabled = !line;
	$('action-form').onsubmit = (e) => {
		e.preventDefault();
		perform(line);
	};
}

// Nothing runs before the user confirms, and Enter alone interrupts nothing.
/** @template {Partial<Named>} T @param {ActionOn<T>} action @param {T} d */
function propose(action, d) {
	const a = action(d), number = $('replicas'), looksFirst = a.onlyReads || a.line.includes(DRY_RUN);
	dialogUse.abort();
	dialogUse = new AbortController();
	describe(a);
	say($('action-title'), a.title || `${a.verb} ${d.Name || ''}`);
	say($('confirm'), a.verb);
	say($('cancel'), a.onlyReads ? 'Close' : 'Cancel');
	for (const part of ['changes', 'list', 'output', 'result'])
		$(`action-${part}`).replaceChildren();
	$('confirm').hidden = Boolean(a.onlyReads);
	flag($('action'), 'wide', looksFirst && !a.columns);
	$('action-number').hidden = number.disabled = a.number === undefined;
	number.value = String(a.number ?? '');
	number.oninput = () => describe(number.validity.valid ? action(d, number.valueAsNumber) :
		{ effect: `Enter a whole number from 0 to ${number.max}.` });
	$('action').showModal();
	(!number.disabled ? number : a.interrupts || a.onlyReads ? $('cancel') : $('confirm')).focus();
	if (!number.disabled)
		number.select();
	if (looksFirst)
		preview(a, dialogUse.signal);
}

// Returns the command that makes the changes of a dry run, or why there is none.
// A rollback names its plan, so the managers refuse it after any other change.
/** @param {Action} a @param {number} code @param {string | undefined} plan @param {AbortSignal} signal */
async function confirmedLine({ line, keeps }, code, plan, signal) {
	const asJson = line.replace(DRY_RUN, ` --format json${DRY_RUN}`);
	const again = may(asJson) && (keeps || code === 2) && await outputOf(asJson, signal);
	const [answer] = again ? jsonLines(again.text) : [];
	if (keeps) // a rollback that changes nothing accepts the present version
		plan = again && again.code === 0 && answer?.Plan;
	else if (code === 0)
		return line.includes(' rollback ') ? { why: 'Nothing would change.' } : { line: line.replace(DRY_RUN, ' ') };
	if (answer?.Impacts?.some((/** @type {Words} */ x) => ['refused', 'forbidden'].includes(x.Verdict)))
		return { why: 'This change is destructive. To accept the risk, use a terminal.' };
	return plan ? { line: line.replace(DRY_RUN, ` --expect ${plan} `) } : { why: 'This is not possible now.' };
}

/** @param {Action} a @param {AbortSignal} signal */
async function preview(a, signal) {
	$('confirm').disabled = true;
	tell('quiet', 'Loading …');
	const { code, text } = await outputOf(a.line, signal);
	// The plan must come from the same run as the changes that the user sees.
	const [, changes = text, plan] = code === 2 && /^(.*\n|)[^\n]* --expect (\w+)\n$/s.exec(text) || [];
	const { line, why = '' } = a.onlyReads ? {} : await confirmedLine(a, code, plan, signal);
	if (signal.aborted)
		return;
	if (a.columns && code === 0)
		$('action-list').append(table(jsonLines(text), a.columns, 'None yet.', ''));
	else if (!a.keeps || !line)
		$('action-changes').append(...plain(changes).split('\n').filter(Boolean).map((l) => make('div', {}, l)));
	tell('warn', why);
	if (line)
		describe({ ...a, line });
}

// "swarm ui" finishes a command that has started, with or without a reader.
/** @param {AbortController} stop */
function followAction(stop) {
	followed.add(stop);
	for (const old of [...followed].slice(0, -FOLLOWED_MAX))
		old.abort();
}

// The result of an action whose dialog was closed appears above the view.
/** @param {string} line @param {string} tone @param {string} result @param {string} output */
function showOutcome(line, tone, result, output) {
	const item = make('li', {}, toned(tone, result), make('code', {}, `swarm ${line}`),
		make('button', { type: 'button', className: 'link', onclick: () => item.remove() }, 'Dismiss'),
		tone !== 'good' && remark(output.trim().split('\n').at(-1)));
	$('outcomes').replaceChildren(...childrenOf($('outcomes')).slice(-FOLLOWED_MAX), item);
}

/** @param {string} line */
async function perform(line) {
	const stop = new AbortController(), { signal } = dialogUse, box = $('action-output');
	let output = '', tone = 'bad', result = '✕ The command failed.';
	/** @param {string} text */
	const put = (text) => {
		followAction(stop);
		output = (output + plain(text)).slice(-OUTPUT_MAX);
		if (!signal.aborted) {
			say(box, output);
			box.scrollTop = box.scrollHeight;
		}
	};
	$('confirm').hidden = $('confirm').disabled = $('replicas').disabled = true;
	say($('cancel'), 'Close');
	$('cancel').focus();
	tell('quiet', 'Running … Closing this dialog does not cancel the operation.');
	try {
		if (await run(line, put, stop.signal) === 0)
			[tone, result] = ['good', '✓ Done.'];
	} catch (e) {
		if (stop.signal.aborted)
			[tone, result] = ['warn', 'Still running; its result will not be shown.'];
		else
			result = failure(e).status ? `${result} ${failure(e).message}` : 'The connection to "swarm ui" was lost. The command may have taken effect.';
	}
	followed.delete(stop);
	if (signal.aborted || !$('action').open)
		showOutcome(line, tone, result, output);
	else
		tell(tone, result);
	outdateLists();
	drawSoon();
}

// This event may come so late that the next dialog is open.
$('action').addEventListener('close', () => $('action').open || dialogUse.abort());
$('cancel').addEventListener('click', () => $('action').close());
// The second click of a double click may hit a button that has just appeared.
$('action').addEventListener('click', (e) => {
	if (e.detail > 1 && around(e, 'button')) {
		e.preventDefault();
		e.stopPropagation();
	}
}, true);
