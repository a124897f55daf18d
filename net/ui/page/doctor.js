// doctor.js - the results of "swarm doctor" in the overview.
'use strict';

// A check that did not finish or has found a problem is repeated, less and less often.
const RECHECK_MIN_MS = 5000, RECHECK_MAX_MS = 300000;

let checkDue = 0; // Infinity: the results are current
let recheckMs = RECHECK_MIN_MS;

// The worst come first, and notes are folded away.
/** @param {Finding} line */
function addFinding(line) {
	const className = { problem: 'bad', warning: 'warn' }[line.Level] || '';
	const list = $(className ? 'findings' : 'notes');
	/** @param {string} name */
	const rank = (name) => ['bad', 'warn', ''].indexOf(name);
	const milder = [...list.children].find((li) => rank(li.children[0].className) > rank(className));
	list.insertBefore(make('li', {},
		make('b', { className, textContent: `${line.Level}: ${line.Check}` }),
		make('span', { textContent: line.Text }),
		make('span', { className: 'quiet', textContent: line.Advice || '' })), milder ?? null);
}

/** @param {NonNullable<Finding['Summary']>} summary */
function verdictOf(summary) {
	const unmet = summary.Lacking ? `; production needs ${count(summary.Lacking, 'more item')}` : '';
	return summary.Problems ? `no further problem${unmet}` : unmet ? `no problem${unmet}` : 'all is well';
}

const failedChecks = () => $('findings').querySelectorAll('.bad').length;

/** @param {Finding} line */
function takeFinding(line) {
	if (line.Progress)
		say($('progress'), `Checking: ${line.Progress.Done} of ${count(line.Progress.Of, 'host')}`);
	else if (line.Summary)
		say($('progress'), failedChecks() ? count(failedChecks(), 'problem') :
			`${count(line.Summary.Examined, 'host')} checked, ${verdictOf(line.Summary)}`);
	else if (line.Level !== 'ok' && !line.Key) // with a key, it is among the problems
		addFinding(line);
}

function clearFindings() {
	$('findings').replaceChildren();
	$('notes').replaceChildren();
}

function examine() {
	recheckMs = RECHECK_MIN_MS;
	clearFindings();
	return runChecks();
}

// Earlier findings stay readable until the new ones arrive.
async function runChecks() {
	$('doctor').hidden = false;
	$('again').disabled = true;
	checkDue = Infinity;
	let hasResults = false, isWhole = false;
	say($('progress'), 'Checking the hosts …');
	try {
		await readLines(await ask('swarm/doctor?production=1'), (/** @type {Finding[]} */ list) => {
			if (!hasResults && list.some((line) => !line.Progress)) {
				hasResults = true;
				clearFindings();
			}
			list.forEach(takeFinding);
			isWhole ||= list.some((line) => line.Summary);
		});
	} catch (e) {
		say($('progress'), failure(e).message);
	}
	if (!isWhole || failedChecks()) {
		checkDue = Math.min(checkDue, Date.now() + recheckMs);
		recheckMs = Math.min(2 * recheckMs, RECHECK_MAX_MS);
	}
	$('again').disabled = false;
}

// A change of the hosts may have caused or solved what the last check found.
function outdateChecks() {
	if ($('again').disabled || $('findings').children.length > 0)
		checkDue = 0;
	else if (checkDue === Infinity)
		say($('progress'), 'Hosts have changed since the last check.');
}

// Advice from before or during an outage must not outlast it.
function keepChecksCurrent() {
	const mayCheck = may('doctor') && !$('again').disabled;
	if (trouble)
		checkDue = 0;
	else if (mayCheck && checkDue === 0)
		examine();
	else if (mayCheck && checkDue <= Date.now())
		runChecks();
}

$('again').addEventListener('click', examine);
