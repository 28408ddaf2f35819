package deliver

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/worktree"
)

// state is what a round remembers across runs. The whole package reads it, but only the methods in this file
// change it. Each method is one event: it changes all fields that the event concerns, and saves their files.
type state struct {
	files stateFiles
	// refs is shared with package worktree, whose operations change it together with the branch.
	refs   *worktree.State
	record record
	// result is nil until the task has finished its work.
	result *result
	// repairs counts how often the agent has got its work back. The next result stores the count.
	repairs int
}

// stateFiles stores a state. Each call replaces or removes one file atomically.
type stateFiles interface {
	Load(name string, into any) bool
	Save(name string, value any) error
	Delete(name string) error
	// SaveState stores state.refs.
	SaveState() error
}

// loadState reads the record. A saved result applies only after resume.
func loadState(files stateFiles, refs *worktree.State) state {
	s := state{files: files, refs: refs}
	files.Load(recordFile, &s.record)
	return s
}

// part is one of the state's three files.
type part int

// A transition saves its parts in this order, and the runner may crash between any two. The result is last, so
// finished work never loses its result before the record says what has become of that work.
const (
	refsPart part = iota
	recordPart
	resultPart
)

func (s *state) save(parts ...part) error {
	slices.Sort(parts)
	for _, p := range parts {
		if err := s.savePart(p); err != nil {
			return fmt.Errorf("save the round: %w", err)
		}
	}
	return nil
}

func (s *state) savePart(p part) error {
	switch {
	case p == refsPart:
		return s.files.SaveState()
	case p == recordPart:
		return s.files.Save(recordFile, s.record)
	case s.result == nil:
		return s.files.Delete(resultFile)
	}
	return s.files.Save(resultFile, s.result)
}

// Preparing the worktree.

// beginning describes the run that takes over a worktree.
type beginning struct {
	last lastRun
	// launch, requests and starter are for the fields of record.
	launch   string
	requests []string
	starter  string
	// stoppedSince is the worktree without the last run's work, if that run was stopped.
	stoppedSince *worktree.Checkpoint
	// refused is a commit that version 0.4.0 has failed to push.
	refused string
}

// begin makes a launch the worktree's owner, ends its wait for the base, and removes a saved result that was not resumed.
func (s *state) begin(b beginning) error {
	if b.last.stopped { // a stopped run's result must not outlast record.Stopped
		if err := s.reopen(); err != nil {
			return err
		}
	}
	switch planInheritance(b.last) {
	case adoptWork:
	case buildOnWork:
		s.record.Before = nil
	case resumeStoppedWork:
		s.record.Before = b.stoppedSince
	case setStoppedWorkAside:
		s.record.Before = nil
		s.record.Change = change.Change{}
		s.record.Withdrawn = append(s.record.Withdrawn, s.record.Requests...)
	}
	if b.last.asked {
		s.record.Withdrawn = nil
	}
	if b.last.stopped {
		s.dropWaitingResults()
	}
	isOwn := func(w baseWait) bool { return w.Launch == b.launch }
	waited := slices.ContainsFunc(s.record.Waits, isOwn)
	resumesWait := waited && s.result != nil
	if !b.last.sameLaunch && !resumesWait {
		s.record.ToldRedBase = false
		s.record.RefusedText = ""
		s.record.Change = change.Change{Title: s.record.Change.Title, Description: s.record.Change.Description}
	}
	s.record.Refused = cmp.Or(b.refused, s.record.Refused)
	s.record.Starter = cmp.Or(s.record.Starter, b.starter)
	s.record.Launch = b.launch
	s.record.Requests = b.requests
	s.record.Stopped = false
	if err := s.save(recordPart, resultPart); err != nil || !waited {
		return err
	}
	// Until now, the wait may have had the only copy of the result.
	s.record.Waits = slices.DeleteFunc(slices.Clone(s.record.Waits), isOwn)
	return s.save(recordPart)
}

// dropWaitingResults follows a stop, which may withdraw the work of the launches that wait for the base.
func (s *state) dropWaitingResults() {
	for i := range s.record.Waits {
		s.record.Waits[i].Result = nil
	}
}

// bringingIn precedes a step that gives the worktree other people's commits.
func (s *state) bringingIn() error {
	s.record.SetupStale = true
	return s.save(recordPart)
}

// setUpDone records that the set-up has passed on those commits.
func (s *state) setUpDone() error {
	s.record.SetupStale = false
	return s.save(recordPart)
}

// switching precedes a switch to another branch, on which the old checkpoint means nothing.
func (s *state) switching() error {
	s.record.Before = nil
	return s.save(recordPart)
}

// checkedOut records which other bot's branch the worktree follows; "" for none.
func (s *state) checkedOut(follows string) error {
	s.refs.Follows = follows
	return s.save(refsPart)
}

// tookIn records that the work contains a commit of the card's branch.
func (s *state) tookIn(tip string) error {
	s.refs.Shared = tip
	return s.save(refsPart)
}

// startAt records the checkpoint to which a stop returns the worktree.
func (s *state) startAt(before worktree.Checkpoint) error {
	s.record.Before = &before
	return s.save(recordPart)
}

// The task.

// working precedes each run of the task. What the task leaves is the repair of a refused commit, if there is one.
func (s *state) working() error {
	s.record.Repairing = cmp.Or(s.record.Refused, s.record.Repairing)
	s.record.Change.NoChange = nil
	return s.save(recordPart)
}

// described records what the task has said about its change.
func (s *state) described(c change.Change) error {
	s.record.Change = c
	return s.save(recordPart)
}

// finish saves the task's result. From now on, a retry only publishes the work.
func (s *state) finish(finished result) error {
	s.result = &finished
	s.result.At = time.Now()
	s.result.Repairs = s.repairs
	return s.save(resultPart)
}

// heard records further inputs that are no reason to run the task again.
func (s *state) heard(inputs []string) error {
	s.result.Inputs = append(s.result.Inputs, inputs...)
	return s.save(resultPart)
}

// reopen makes the work unfinished again, so that the task runs before anything is published.
func (s *state) reopen() error {
	s.result = nil
	return s.save(resultPart)
}

// Committing and checking.

// reworded records that the agent has rewritten shared commits, before the runner undoes that.
func (s *state) reworded() error {
	s.result.Reworded = true
	return s.save(resultPart)
}

// repaired records that a new commit has replaced the refused one.
func (s *state) repaired() error {
	s.record.Refused = ""
	s.record.Repairing = ""
	s.record.RefusedText = ""
	return s.save(recordPart)
}

// checked records the outcome of the check. failure is nil if the commit has passed.
func (s *state) checked(commit string, failure error, output string) error {
	s.result.Checked = commit
	s.result.Failure = ""
	s.result.Output = ""
	if failure != nil {
		s.result.Failure = failure.Error()
		s.result.Output = output
	}
	return s.save(recordPart, resultPart) // tried has changed the record
}

// awaitingBase precedes a launch's deferral for a red base. Its work is checked again when it resumes. The base
// explains the failures so far, so they count neither as tries nor as repairs.
func (s *state) awaitingBase(w baseWait) error {
	s.record.Failures = 0
	if s.result != nil {
		s.result.Repairs = 0
		s.result.Checked = ""
		s.result.Failure = ""
		s.result.Output = ""
		w.Result = new(*s.result)
	}
	s.record.Waits = append(slices.Clip(s.record.Waits), w)
	return s.save(recordPart, resultPart)
}

// cannotAwaitBase records that a person has to decide about a failure that the base has too.
func (s *state) cannotAwaitBase() error {
	s.record.Failures = 0
	s.result.BaseFails = true
	return s.save(recordPart, resultPart)
}

// obstructed counts a check that could not reach a host.
func (s *state) obstructed() error {
	s.result.Obstructed++
	return s.save(resultPart)
}

// refuse records that a commit can't be published as it is.
func (s *state) refuse(commit string) error {
	s.record.Refused = commit
	if s.result != nil {
		s.record.RefusedText = s.result.Text
	}
	return s.save(recordPart)
}

// handBack reopens the work for a repair, which counts towards repairsMax.
func (s *state) handBack() error {
	s.repairs++
	return s.reopen()
}

// instruct reopens the work with a person's answer, after which the agent has all its repairs again.
func (s *state) instruct() error {
	s.repairs = 0
	return s.reopen()
}

// allow records that a person has allowed the work in spite of a fault. Their answer does not outdate the result.
func (s *state) allow(f fault, by, answerID string) error {
	if s.result.Allowed == nil {
		s.result.Allowed = make(map[fault]string)
	}
	s.result.Allowed[f] = cmp.Or(by, "a person")
	s.result.At = time.Now()
	return s.heard([]string{answerID})
}

// Publishing.

// settled makes the commits up to head final, for a runner that pushes nothing.
func (s *state) settled(head string) error {
	s.refs.Settled = head
	s.refs.Messages = nil
	return s.save(refsPart)
}

// pushing precedes a push that moves origin's branch from tip to a commit. After a crash, the branch may be at either.
func (s *state) pushing(commit, tip string) error {
	sole := tip == "" || slices.Contains(s.refs.Sole, tip)
	s.refs.Sole = nil
	if sole {
		s.refs.Sole = strings.Fields(commit + " " + tip)
	}
	s.refs.Replaced = tip
	s.record.Before = nil
	s.result.Pushing = commit
	return s.save(refsPart, recordPart, resultPart)
}

// pushRejected restores the checkpoint that pushing has dropped, so that a stop still withdraws only this run's work.
func (s *state) pushRejected(before *worktree.Checkpoint) error {
	s.record.Before = before
	return s.save(recordPart)
}

// pushed records that origin has accepted the push.
func (s *state) pushed() error {
	s.refs.Shared = s.result.Pushing
	s.refs.Settled = ""
	s.refs.Messages = nil
	if len(s.refs.Sole) > 0 {
		s.refs.Sole = []string{s.result.Pushing}
	}
	return s.save(refsPart)
}

// opening precedes the request that opens a pull request. An earlier request may have succeeded unnoticed.
func (s *state) opening(title, body string) error {
	s.record.Titles = append(s.record.Titles, textDigest(title))
	s.record.Bodies = append(s.record.Bodies, textDigest(body))
	return s.save(recordPart)
}

// ownTitles records the digests of the titles that the runner may replace.
func (s *state) ownTitles(digests ...string) error {
	s.record.Titles = digests
	return s.save(recordPart)
}

// ownBodies records the digests of the descriptions that the runner may replace.
func (s *state) ownBodies(digests ...string) error {
	s.record.Bodies = digests
	return s.save(recordPart)
}

// The end of a run.

// asked records that the runner has asked a person instead of pushing. The agent's wish to reword commits ends here.
func (s *state) asked() error {
	s.refs.Messages = nil
	s.record.Change.Squash = nil
	return s.save(refsPart, recordPart)
}

// stop records that a person has stopped the run.
func (s *state) stop() error {
	s.record.Stopped = true
	s.result = nil
	return s.save(recordPart, resultPart)
}

// accept ends a successful run. The result stays until triggerd has stored the success: see Forget.
func (s *state) accept() error {
	s.record.Before = nil
	s.record.Refused = ""
	s.record.RefusedText = ""
	s.record.Change = change.Change{NoChange: s.record.Change.NoChange} // a retry may have to report this again
	s.record.Notices = nil
	s.record.ToldRedBase = false
	s.record.Failures = 0
	return s.save(recordPart)
}

// The following events are saved with the next transition. After a crash, the next run repeats them.

// resume continues with the saved result of an earlier run, which covers the launch's inputs.
func (s *state) resume(saved *result, inputs []string) {
	s.result = saved
	s.repairs = saved.Repairs
	if saved.Inputs == nil {
		s.result.Inputs = inputs
	}
}

// keepUpTo names the last local commit that the round leaves alone; "" if it may replace all of them.
func (s *state) keepUpTo(commit string) { s.refs.Settled = commit }

// sawTip notes where the card's branch is. At a commit that this worktree has not pushed, it has another author.
func (s *state) sawTip(tip string) {
	if !slices.Contains(s.refs.Sole, tip) {
		s.refs.Sole = nil
	}
}

// noticed adds a sentence to the next result, once.
func (s *state) noticed(sentence string) {
	if !slices.Contains(s.record.Notices, sentence) {
		s.record.Notices = append(s.record.Notices, sentence)
	}
}

// warned precedes pushing, and records the warnings about that push.
func (s *state) warned(sentences []string) { s.result.Warnings = sentences }

// reviewRequested forgets the person who started the card, who is asked for only one review.
func (s *state) reviewRequested() { s.record.Starter = "" }

// toldRedBase records that the agent gets its one turn for a red base.
func (s *state) toldRedBase() { s.record.ToldRedBase = true }

// usesSetup records the digest of the set-up's command, and reports whether the worktree was set up with another.
func (s *state) usesSetup(digest string, isNew bool) (changed bool) {
	changed = !isNew && s.record.Setup != "" && s.record.Setup != digest
	s.record.Setup = digest
	s.record.SetupStale = s.record.SetupStale || changed
	return changed
}

// attempt describes one run of the check.
type attempt struct {
	// content identifies the commit's files and message. Its id changes even with a repair that changes nothing.
	content                string
	clean, failed, inSetup bool
}

// tried precedes checked, and counts the tries of the same content.
func (s *state) tried(a attempt) {
	if s.record.Failed != a.content {
		s.record.Failures = 0
	}
	s.result.Tries = s.record.Failures + 1
	s.result.Clean = a.clean
	s.result.SetupFailed = a.inSetup
	s.result.BaseFails = false
	if a.failed {
		s.record.Failed = a.content
		s.record.Failures++
	}
}
