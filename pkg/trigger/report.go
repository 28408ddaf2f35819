package trigger

import (
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Report is what a bot says about its run.
type Report struct {
	State RunState `json:"state,omitempty"`
	// Text is a line of progress, or a question or a result as Markdown.
	Text string `json:"text,omitempty"`
	// Detail is set by Clean: the whole question or result, if Text is only its summary.
	Detail string `json:"-"`
	// Earlier has the lines of progress that came before Text and were not reported yet.
	Earlier string `json:"earlier,omitempty"`
	// URL is a page about the run.
	URL   string `json:"url,omitempty"`
	RunID string `json:"run_id,omitempty"`
	// Until is when a deferred launch resumes.
	Until time.Time `json:"until,omitzero"`
	// Usage is the run's total so far.
	Usage *RunUsage `json:"usage,omitempty"`
	// Work describes the run's worktree.
	Work *RunWork `json:"work,omitempty"`
	// After is a cursor: it acknowledges the replies up to that number, and asks for later ones.
	After *int `json:"after,omitempty"`
	// Wait is how many seconds the response may wait for a reply.
	Wait int `json:"wait,omitempty"`
	// KeepQuestion leaves an open question open, although the report has a line of progress or
	// says that the run succeeded (Run.Exited).
	KeepQuestion bool `json:"keep_question,omitempty"`
	// KeepComments, with KeepQuestion, starts a new run for an unacknowledged comment, as for an answer.
	KeepComments bool `json:"keep_comments,omitempty"`
	// Confirm says that only a reply that was certainly written after the question was posted answers it.
	Confirm bool `json:"confirm,omitempty"`
	// Unattended is set in each report of a runner that sends one every few seconds, and works without a person.
	// Its absence is noticed, Confirm asks for a permission, and a run that exceeds max_duration is not retried.
	Unattended bool `json:"unattended,omitempty"`
	// ShutDown, with RunDeferred, says that only the runner ends: the launch is due at once, whatever retry_for says.
	ShutDown bool `json:"shut_down,omitempty"`
	// RedBase, with RunDeferred, is a commit of the base branch on which the bot's check fails too. The launch
	// waits for a fix, whatever retry_for says, and a fetch can end that wait (BaseWait).
	RedBase string `json:"red_base,omitempty"`
	// OtherPull, with RunStopped in a pull bot's first report, declines a launch about a pull request that no run
	// has opened. The launch ends with OutcomeOtherPull.
	OtherPull bool `json:"other_pull_request,omitempty"`
	// CardRev is the revision of the card's text that the runner has. It asks for a later edit (Run.Edit).
	CardRev int64 `json:"card_rev,omitempty"`
	// AskAgain, if set, is when a Follower should be asked for the run again.
	AskAgain time.Duration `json:"-"`
	// Claim, if set, is the claim id of the launch that the bot has fetched.
	Claim string `json:"-"`
}

const (
	// DetailMaxBytes is the length of the longest question or result.
	DetailMaxBytes = 16 << 10
	// RunIDMaxBytes is the length of the longest run id.
	RunIDMaxBytes      = 256
	reportTextMaxBytes = 500
	reportURLMaxBytes  = 2048
)

var webPage = lazyregexp.MustCompile(`(?i)^https?://[^/?#@\\\s]+([/?#]\S*)?$`)

// Clean returns the report as it may be stored and shown: what it says can come from anybody's
// server. Secrets are masked, and Text becomes one short line. A URL, a run id or a usage that can't be
// used or holds a secret is left out, because the rest of the report matters more.
func (r Report) Clean() Report {
	clean := func(text string) string { return redact.Secrets(redact.OneLine(text)) }
	whole := r.FullText()
	r.Detail = ""
	if r.State.hasDetail() {
		whole = CleanDetail(whole)
	}
	if r.Text = Summary(whole); r.State.hasDetail() && whole != r.Text {
		r.Detail = whole
	}
	r.Usage = r.Usage.clean()
	r.Work = r.Work.Masked()
	var earlier []string
	for line := range strings.Lines(redact.Secrets(redact.Terminal(r.Earlier))) {
		if line = redact.OneLine(line); line != "" {
			earlier = append(earlier, tracker.Clip(line, runLineMaxBytes)+"\n")
		}
	}
	r.Earlier = strings.Join(earlier[max(0, len(earlier)-RunLinesKept):], "")
	if len(r.URL) > reportURLMaxBytes || clean(r.URL) != r.URL || !webPage.MatchString(r.URL) {
		r.URL = ""
	}
	if len(r.RunID) > RunIDMaxBytes || clean(r.RunID) != r.RunID {
		r.RunID = ""
	}
	return r
}

// FullText returns the text as the bot wrote it, also after Clean has replaced Text with its summary.
func (r Report) FullText() string {
	if r.Detail != "" && Summary(r.Detail) == r.Text {
		return r.Detail
	}
	return r.Text
}

// Summary returns the start of a text on one line, without secrets.
func Summary(text string) string {
	return tracker.Clip(redact.Secrets(redact.OneLine(text)), reportTextMaxBytes)
}

// codeFence matches the lines that open or close a block of code in Markdown.
var codeFence = lazyregexp.MustCompile("(?m)^ {0,3}```")

// CleanDetail returns a question or a result without escape sequences and secrets, including the known
// ones. If it is longer than DetailMaxBytes, a note replaces its middle.
func CleanDetail(text string, known ...string) string {
	text = strings.TrimSpace(redact.Secrets(redact.Terminal(text), known...))
	if len(text) <= DetailMaxBytes {
		return text
	}
	const kept = DetailMaxBytes/2 - 64 // at each end, which leaves room for the note
	head := strings.ToValidUTF8(text[:kept], "")
	tail := strings.ToValidUTF8(text[len(text)-kept:], "")
	note := fmt.Sprintf("\n\n[… %d bytes were left out …]\n\n", len(text)-len(head)-len(tail))
	endsInCode := func(s string) bool { return len(codeFence.FindAllStringIndex(s, -1))%2 == 1 }
	if endsInCode(head) {
		note = "\n```" + note
	}
	if endsInCode(text[:len(text)-len(tail)]) {
		note += "```\n"
	}
	return head + note + tail
}
