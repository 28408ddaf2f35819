package deliver

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/testing/random"
)

const refsFile = "worktree.json"

var (
	errCrash = errors.New("the runner has crashed")
	errTests = errors.New("exit status 1")
)

// memoryFiles implements stateFiles. It fails once writesLeft has reached 0.
type memoryFiles struct {
	texts      map[string]string
	refs       worktree.State
	writesLeft int
}

func newMemoryFiles() *memoryFiles {
	return &memoryFiles{texts: make(map[string]string), writesLeft: -1}
}

func (m *memoryFiles) write(name, text string) error {
	if m.writesLeft == 0 {
		return errCrash
	}
	m.writesLeft--
	m.texts[name] = text
	return nil
}

func (m *memoryFiles) Save(name string, value any) error {
	text, err := json.Marshal(value)
	return errors.Join(err, m.write(name, string(text)))
}

func (m *memoryFiles) Load(name string, into any) bool {
	return json.Unmarshal([]byte(m.texts[name]), into) == nil
}

func (m *memoryFiles) Delete(name string) error { return m.write(name, "") }
func (m *memoryFiles) SaveState() error         { return m.Save(refsFile, m.refs) }

// simulation plays the runs of one card on a state, as Round does, and knows what has really happened.
type simulation struct {
	*testing.T
	rand  *rand.Rand
	files *memoryFiles
	s     state
	// launch is the current one of launches, and commit the latest. No stop may withdraw a commit up to kept.
	launch, launches, commit, kept int
	// tip and title are those on the forge. shared is set once a person has pushed.
	tip, title string
	shared     bool
	// stopped is the last commit whose stop was saved, and finished the launch whose task must not run again.
	stopped, finished int
	// refused is set from a saved refusal until the commit is replaced or published.
	refused bool
	// failures counts the saved failures of the current commit since the last wait for the base or successful run.
	failures int
	// told is the launch whose turn for a red base was saved. waiting has the commit of each launch whose wait was.
	told    int
	waiting map[string]string
}

func TestState_SurvivesACrashBetweenAnyTwoSaves(t *testing.T) {
	t.Parallel()
	const runs, writesMax = 12, 32
	first := random.Seed(t)
	for i := range random.Longer(uint64(500)) {
		t.Run(strconv.FormatUint(first+i, 10), func(t *testing.T) {
			t.Parallel()
			m := &simulation{T: t, rand: rand.New(rand.NewPCG(first+i, 0)), files: newMemoryFiles(), launch: 1, launches: 1, waiting: make(map[string]string)}
			for range runs {
				m.files.writesLeft = m.rand.IntN(writesMax)
				m.run()
			}
		})
	}
}

func (m *simulation) oneIn(n int) bool { return m.rand.IntN(n) == 0 }
func (m *simulation) head() string     { return strconv.Itoa(m.commit) }

// saved reports whether a transition has ended without a crash, and then requires that it has saved all its changes.
func (m *simulation) saved(err error) bool {
	m.Helper()
	if err != nil {
		require.ErrorIs(m, err, errCrash)
		return false
	}
	all := newMemoryFiles()
	all.refs = m.files.refs
	copied := m.s
	copied.files = all
	require.NoError(m, copied.save(refsPart, recordPart, resultPart))
	require.Equal(m, all.texts, m.files.texts)
	return true
}

// run plays a new process, until its run ends or it crashes.
func (m *simulation) run() {
	m.files.refs = worktree.State{}
	m.files.Load(refsFile, &m.files.refs)
	m.s = loadState(m.files, &m.files.refs)
	if !m.prepare() {
		return
	}
	for m.work() {
		switch m.rand.IntN(8) {
		case 0:
			m.stop()
		case 1: // the forge is down
		case 2, 3:
			if m.refuse() {
				continue
			}
		case 4, 5:
			if m.meetRedBase() {
				continue
			}
		default:
			m.publish()
		}
		return
	}
}

// chooseLaunch checks the saved waits, and picks a new launch, one that waits, or a retry of the last one.
func (m *simulation) chooseLaunch() {
	waits := m.s.record.Waits
	require.Len(m, waits, len(m.waiting), "a launch has one wait, until it runs again")
	for _, w := range waits {
		require.Equal(m, m.waiting[w.Launch], cmp.Or(w.Result, &result{}).Text, "only a stop takes a waiting launch's result")
	}
	switch {
	case m.oneIn(2):
		return
	case len(waits) > 0 && m.oneIn(2):
		m.launch, _ = strconv.Atoi(waits[m.rand.IntN(len(waits))].Launch)
	default:
		m.launches++
		m.launch = m.launches
	}
}

// survives reports whether the process crashes only after some more writes.
func (m *simulation) survives(writes int) bool { return m.files.writesLeft >= writes }

func (m *simulation) begin(last lastRun, launch string) bool {
	writes := 1
	if last.stopped { // the result is removed first
		writes++
	}
	recorded := m.survives(writes)
	err := m.s.begin(beginning{last: last, launch: launch, requests: []string{launch}, stoppedSince: m.s.record.Before})
	if !recorded {
		return false
	}
	if planInheritance(last) == buildOnWork {
		m.kept = m.commit
	}
	if err == nil {
		delete(m.waiting, launch)
	}
	if last.stopped {
		for other := range m.waiting {
			m.waiting[other] = ""
		}
	}
	if !last.sameLaunch {
		m.told = 0
		m.finished = 0
	}
	if m.s.result != nil {
		m.finished = m.launch
	}
	return err == nil
}

func (m *simulation) prepare() bool {
	s := &m.s
	m.chooseLaunch()
	if m.tip != "" && m.oneIn(10) {
		m.tip = "by a person"
		m.shared = true
	}
	launch := strconv.Itoa(m.launch)
	var saved result
	last := lastRun{stopped: s.record.Stopped, finished: m.files.Load(resultFile, &saved), sameLaunch: s.record.Launch == launch, asked: m.oneIn(2)}
	if saved.Launch == launch && !last.stopped {
		require.NotEqual(m, strconv.Itoa(m.stopped), saved.Text, "a stopped run's result is not resumed")
		s.resume(&saved, nil)
	} else if waited := s.record.waitingResult(launch, last); waited != nil && !last.stopped {
		require.Empty(m, waited.Checked, "waiting work is checked again")
		require.Zero(m, waited.Repairs)
		s.resume(waited, nil)
	}
	if !m.begin(last, launch) {
		return false
	}
	s.sawTip(m.tip)
	if m.tip != "" {
		require.Equal(m, !m.shared, slices.Contains(s.refs.Sole, m.tip), "the runner knows whether it may rewrite the branch")
	}
	if m.title != "" {
		require.Contains(m, s.record.Titles, textDigest(m.title), "the runner recognizes its title")
	}
	if !m.saved(s.checkedOut("")) {
		return false
	}
	return s.result != nil || s.record.Before != nil || m.saved(s.startAt(worktree.Checkpoint{Head: m.head()}))
}

// work runs the task if there is no result, and commits.
func (m *simulation) work() bool {
	s := &m.s
	if s.result == nil {
		require.NotEqual(m, m.launch, m.finished, "a retry only publishes")
		if !m.saved(s.working()) {
			return false
		}
		if m.refused {
			require.NotEmpty(m, s.record.Repairing, "the next commit replaces a refused one")
		}
		if s.record.Repairing == "" || m.stopped == m.commit || m.oneIn(2) { // a repair may change nothing
			m.commit++
			m.failures = 0
		}
		finished := result{Launch: s.record.Launch, Text: m.head(), Inputs: []string{}}
		if !m.saved(s.described(change.Change{Title: m.head(), Squash: new(true)})) || !m.saved(s.finish(finished)) {
			return false
		}
		m.finished = m.launch
	}
	if before := s.record.Before; before != nil {
		since, _ := strconv.Atoi(before.Head)
		require.GreaterOrEqual(m, since, m.kept, "a stop withdraws neither pushed work nor another launch's finished work")
	}
	if s.record.Repairing == "" {
		return true
	}
	m.refused = false
	return m.saved(s.repaired())
}

func (m *simulation) stop() {
	m.saved(m.s.stop())
	if loadState(m.files, nil).record.Stopped {
		m.stopped = m.commit
		m.finished = 0
	}
}

// check ends a check of the current commit. failure may be nil.
func (m *simulation) check(failure error) bool {
	s := &m.s
	s.tried(attempt{content: m.head(), clean: true, failed: failure != nil})
	require.Equal(m, m.failures+1, s.result.Tries, "only unexplained failures of the same content count")
	if failure != nil && m.survives(1) {
		m.failures++
	}
	return m.saved(s.checked(m.head(), failure, "its output"))
}

// meetRedBase fails the check of the work and of the base, and reports whether the run continues.
func (m *simulation) meetRedBase() bool {
	s := &m.s
	if !m.check(errTests) {
		return false
	}
	plan := planRedBase(redBaseFacts{hasAgent: true, told: s.record.ToldRedBase, canWait: !m.oneIn(4)})
	if plan == tellAgent {
		return m.tellRedBase()
	}
	recorded := m.survives(1)
	if recorded {
		m.failures = 0
	}
	if plan == leaveToPerson {
		m.saved(s.cannotAwaitBase())
		return false
	}
	if recorded {
		m.waiting[s.record.Launch] = s.result.Text
	}
	m.saved(s.awaitingBase(baseWait{Launch: s.record.Launch, Commit: "red"}))
	return false
}

func (m *simulation) tellRedBase() bool {
	s := &m.s
	require.NotEqual(m, m.launch, m.told, "the agent gets one turn for a red base")
	s.toldRedBase()
	if !m.saved(s.refuse(m.head())) {
		return false
	}
	m.told = m.launch
	m.refused = true
	if !m.saved(s.reopen()) {
		return false
	}
	m.finished = 0
	return true
}

// refuse fails the check, and reports whether the run continues.
func (m *simulation) refuse() bool {
	s := &m.s
	if !m.check(errTests) || !m.saved(s.refuse(m.head())) {
		return false
	}
	m.refused = true
	reopen := s.handBack
	if planRemedy(failedCheck, true, s.repairs) == askPerson {
		if m.oneIn(2) {
			return m.saved(s.allow(failedCheck, "", "yes"))
		}
		reopen = s.instruct
	}
	if !m.saved(reopen()) {
		return false
	}
	m.finished = 0
	return true
}

func (m *simulation) publish() {
	s := &m.s
	if m.oneIn(8) {
		m.saved(s.asked())
		return
	}
	if !m.check(nil) {
		return
	}
	before := s.record.Before
	s.warned([]string{m.head()})
	if !m.saved(s.pushing(m.head(), m.tip)) {
		return
	}
	if m.oneIn(4) {
		m.saved(s.pushRejected(before))
		return
	}
	m.tip = m.head()
	m.kept = m.commit
	m.refused = false
	if m.saved(s.pushed()) && m.describe() && m.saved(s.accept()) {
		m.failures = 0
		m.told = 0
	}
}

func (m *simulation) describe() bool {
	s := &m.s
	title := fmt.Sprint("Title ", m.commit)
	announce := func() error { return s.ownTitles(textDigest(m.title), textDigest(title)) }
	if m.title == "" {
		announce = func() error { return s.opening(title, "A description") }
	}
	if !m.saved(announce()) {
		return false
	}
	m.title = title
	return m.saved(s.ownTitles(textDigest(title)))
}
