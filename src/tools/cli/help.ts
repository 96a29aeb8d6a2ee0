/** What `--help` prints below the flags. Lines have at most 80 characters, to fit a terminal. */

export const program = `
Output, except for run:
  - Answers go to stdout. Questions and errors go to stderr. An error is one
    line. Times are in your time zone.
  - A pipe gets no colour, and whole names. A terminal gets long names cut in
    the middle. Set NO_COLOR to 1 to turn its colour off.
  - Hidden characters appear as \\x1b or \\u202e. A space appears as \\x20 at
    either end of a name, or beside another space.
  - --json keeps the exit code. docs/internals/formats.md lists its fields.

Put -- before a name that begins with -, as in: npx lockmesh locks "--" -name

Exit codes: 0 yes, 1 no, 2 invalid call, 3 no answer.
For the flags and details of a command: npx lockmesh COMMAND --help`;

const failures = `  2  a flag, a variable, a name or a file is invalid
  3  no peer answers, or the peers refuse this command`;

const seeStatus = 'For how a command reaches the mesh: npx lockmesh status --help';

export const status: string = `
How a command reaches the mesh:
  - A flag outranks a variable. The variables count in this order:
    LOCKMESH_URL, LOCKMESH_DISCOVER, and then those of fixed voters.
  - With --discover, the command asks the first peer with a quorum, or else the
    oldest peer. A folder needs the user of the peers. kubernetes: needs a pod.
  - With --url, the command tries the URLs in order.
  - The answer is the view of one peer. In a partition, ask on each side.
  - A comma separates secrets in the variable and the file, but not in --secret.
  - For TLS without a client certificate, set NODE_EXTRA_CA_CERTS, and give a
    wss:// URL.

States of a voter:
  votes         it is linked, and votes
  recovers      it has just started, and does not vote yet
  cannot write  it cannot write its state file, and casts no new votes
  silent        it is linked, but did not answer in time
  unreachable   the asked peer has no link to it
  refused       it or the asked peer refuses the link

Results of an address (status shows the first 10, and doctor dials all):
  answers       a peer answers there
  refuses       nothing listens there, or a peer of another service does
  silent        there is no usable answer, for the reason shown
  unasked       the asked peer has no recent result

The epoch counts the changes of the voters and of the other mesh options.
During a change, a lock needs the old and the new voters, and an added voter
counts as a member. A silent holder delays a change for up to one lease.
The log calls a change slow after a quarter of a lease, and abandoned if the old
voters stay. Neither line is a warning event.

Exit codes:
  0  locks are granted
  1  some or all locks lack a quorum, or wait for the new voters
${failures}`;

export const locks: string = `
The list:
  - It has up to 20 rows, and the longest wait comes first. A cut list can miss
    a call with linger that waits behind its own peer.
  - The candidates of an election do not count as waiting calls. Nor do the
    instances that wait during the run of a schedule.
  - A holder is "unconfirmed" if only voters know of it. Its process is busy,
    cut off or dead.
  - A semaphore is one row. "locks NAME" shows its oldest permits by number.
  - Names that begin with lockmesh: belong to jobs and to runOnce.

One lock:
  - The second line gives the reason for a wait, such as a silent holder, or
    two peers that have waited for each other for over a lease.
  - Only a holder that answers reports its process id. Look for that id on its
    machine or in its container, as with pm2 list.
  - A lock is called free only if all its voters have answered.

Exit codes:
  0  locks are granted. The named lock is held or free
  1  a quorum is missing, or the named lock only "may be free"
${failures}

${seeStatus}`;

export const jobs: string = `
The list has up to 20 rows, and jobs in trouble come first. A task of node-cron
is named cron:NAME. A schedule also shows its next due time and its attempt,
and "jobs NAME" shows its error.

Outcomes:
  no run yet  an instance has the schedule, and no run of it is known
  running     the run holds its lock, also for up to a lease after a crash
  succeeded   the work has returned
  failed      the work has thrown, or the attempt of a schedule was cut
  completed   the run has ended. node-cron does not report whether it failed
  no end      the process crashed or closed, or the run lost its lock. The fire
              does not run again, except in a schedule with retries
  overdue     a schedule has not started a minute after its next due time. Any
              other job last started over 1.1 intervals plus one minute ago. Its
              interval is the longest of the last 8 gaps between runs, so a
              longer pause of your schedule also counts as overdue

The voters keep the last runs in memory, for up to 35 days and for about 20,000
jobs (a fifth of limits.recordsMax). A job that runs less often than daily
counts twice. After a full shutdown, only the last runs of schedules in
single-host mode remain.

Exit codes:
  0  locks are granted. Without a name, a failed job also gives 0
  1  a quorum is missing. Or the named job has no known run or is overdue, or
     its last run failed or has no end, and no retry is expected
${failures}

${seeStatus}`;

export const watch: string = `
On a terminal, ↑ and ↓ choose a lock, Enter explains it, / searches, Esc goes
back, and q quits. In a pipe, watch prints one line for each change.

watch reads up to 1,000 names once a second, so it misses a lock that is held
only between two readings. To see every grant, set LOCKMESH_TRACE on the peers.
If the asked peer ends, watch looks for a peer until one answers.

Exit codes:
  0  you have ended the command
${failures}, at its start

${seeStatus}`;

export const doctor: string = `
doctor collects a report from each peer, and lets each peer dial each voter.
It takes no lock, and changes nothing. The worst fault comes first.

Signs:
  ✕  a fault that does harm now
  !  a fault that will do harm later, or a failed or overdue job
  ?  a note, such as an unchecked peer, a voter that does not vote yet, a
     change that is under way, or links that are not sealed
  ✓  a check that passed on all peers. If a peer did not report, only the list
     of addresses can get this sign

With --discover:
  - doctor asks each listed address, so it also sees peers outside the mesh.
    Run it where the instances run. With kubernetes:, the pod needs the Role.
  - A silent address delays the answer by --timeout.
  - If no peer answers, doctor still prints the faults of the list.

Exit codes:
  0  no fault was found. A failed or overdue job does not count as a fault
  1  a fault was found, with ✕ or !
${failures}

${seeStatus}`;

export const steal: string = `
The mesh needs the option allowSteal. The asked voter takes the lock, and
releases it for the next waiter. A restart of the holder is safer.

  - The holder's lock.signal aborts, but its code may continue.
  - If the holder is unreachable, steal waits for up to one lease.
  - Without --yes, steal needs a terminal, and asks you to type the name. It
    takes nothing if the holder has changed meanwhile. But a holder that gets
    the lock in the milliseconds after this check loses it.
  - To take one permit of a semaphore, add its number: steal "smtp#3"

Exit codes:
  0  the lock was taken, or was free
  1  the lock was not taken
${failures}

${seeStatus}`;

export const demo = `
The demo scales, kills, pauses and replaces real processes, and serves their
page until Ctrl-C.

Exit codes:
  0    the lock never had two holders, and no orderly step lost it
  1    a check failed
  2    a flag is invalid, or the port is in use
  3    the demo could not finish
  130  you have ended the demo before its verdict`;

export const keygen = `
The secret has 256 random bits, as 64 hexadecimal digits.`;

export const trace = `
Exit codes:
  0  there is no finding, or the command has only written a file
  1  there are findings
  2  a flag or a file is invalid, or the input is too large
  3  there is no verdict: records are missing, or --budget is used up

For the formats, see traces.md and history.md in docs/internals.`;

export const run = `
The lock stays held until the command and its children have ended. The command
gets the fencing token in LOCK_TOKEN. No shell reads its arguments. On Windows,
use WSL.

Exit codes: that of the command, 128 + the number of a signal, or:
  2    the call is invalid, or a lockmesh run around it holds this lock
  3    another error, such as a full queue
  69   the mesh refused run, or no mesh answered in time. The limit is
       --timeout, or 15 s with --if-available, or else 2 min
  75   the lock is held
  76   the lock was lost or nearly lost, or the guard (see below) ended
  126  the command cannot start
  127  the command was not found

Joining a service:
  - Give run the variables of the service, or flags. It ignores the service's
    id, state file, trace, linger and advertise.
  - With --discover, a mesh option that you omit, such as the lease, keeps its
    value. But if run founds the mesh, that option gets its default.
  - With --discover, a wrong secret or mesh name keeps the service from
    founding a mesh. So run exits with 69 if a peer rejects it and no instance
    accepts it: after 3 s, or 8 s beside other calls. It waits longer while an
    address is silent, because that instance may only be busy.

When run can become a voter:
  --voters     never. The voters need members: true
  NAME:PORT    if the name lists this machine, and the port is free
  kubernetes:  if its pod matches and declares the port, and the port is free.
               The pod needs the Role in any case
  a folder     after a lease, or sooner if no instance can vote

  If only calls of run use a folder, they depend on each other. A killed or
  paused call can end the other commands, even under other lock names. While
  the only voter is paused, no lock is granted.

Signals:
  - The command and its children receive SIGINT, SIGTERM, SIGHUP and SIGQUIT.
    run drops a repeat within 200 ms, because npx can double a Ctrl-C.
  - Only the command receives SIGUSR1 and SIGUSR2.
  - Each of these signals also ends the wait for the lock. run ignores Ctrl-Z.
  - A signal to npx alone may not reach run, so the command keeps the lock.
    In scripts, call node_modules/.bin/lockmesh.
  - PM2 and systemd also signal the command itself, which then receives the
    signal twice. Set --no-treekill or KillMode=mixed.

A guard process ends the command and its children before the next grant:
  the voters are silent,  SIGTERM a quarter of a lease before the lock expires,
    or run is paused      and SIGKILL a twentieth of a lease before
  the lock is stolen,     SIGKILL, before run releases the lock
    or ends suddenly
  run is killed           SIGKILL at once

Work can still outlast the lock, so fence your writes. The exceptions are:
  - The guard is paused or killed together with run, or the machine is
    suspended.
  - A child of the command starts its own session, changes its user, or runs
    elsewhere, as with docker run. Outside Linux, its own process group is
    enough. The command itself may start a session or a group.
  - A nested run ends its own command a moment later.
  - A write is already on its way.

Differences from flock:
  - --timeout 5 means 5 ms. Write 5s.
  - nohup does not protect run from SIGHUP. Start run with setsid, which macOS
    lacks.
  - The command cannot open /dev/tty, so password prompts of sudo and ssh fail.
    Use a login without a prompt.
  - The command can read the terminal on stdin, even in the background.
    Add </dev/null before &.
  - The command is in the guard's process group. So "kill -- -$$" finds no
    group, and "kill -KILL 0" or "kill -STOP 0" also hits the guard.
    Write: -- setsid COMMAND
  - On a Linux without its own /proc, children are killed when the command
    exits. Mount /proc, or write: -- setsid COMMAND
  - File descriptors above 2 may be closed. Write 3>file inside sh -c.
  - In arguments and variables, bytes that are not UTF-8 become U+FFFD.
    Pass such bytes on stdin.
  - If a real-time signal ends the command, Node reports the exit code 0.
    Write: -- sh -c 'COMMAND; exit $?'`;
