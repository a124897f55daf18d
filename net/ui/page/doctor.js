// doctor.js - the results of "swarm doctor" in the overview.
'use strict';

const RECHECK_MS = 5000; // after a check that did not finish

let checkDue = 0; // Infinity: the results are current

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

async function examine() {
	$('doctor').hidden = false;
	$('again').disabled = true;
	checkDue = Infinity;
	let isWhole = false;
	$('findings').replaceChildren();
	$('notes').replaceChildren();
	say($('progress'), 'Checking the hosts …');
	try {
		await readLines(await ask('swarm/doctor?production=1'), (/** @type {Finding[]} */ list) => {
			list.forEach(takeFinding);
			isWhole ||= list.some((line) => line.Summary);
		});
	} catch (e) {
		say($('progress'), failure(e).message);
	}
	if (!isWhole)
		checkDue = Date.now() + RECHECK_MS;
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
	if (trouble)
		checkDue = 0;
	else if (may('doctor') && !$('again').disabled && checkDue <= Date.now())
		examine();
}

$('again').addEventListener('click', examine);
