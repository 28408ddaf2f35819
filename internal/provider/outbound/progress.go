package outbound

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// postProgress brings the launch's comment and check run up to date. They are made when there is something
// to say for the first time.
func (a *Attempt) postProgress(ctx context.Context, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	bot, err := a.Store.Bots().Get(ctx, launch.TenantID, launch.BotID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		bot = nil
	case err != nil:
		return "", 0, err
	case onlyNotifies(bot) && a.Row.Posted.At.IsZero():
		return trigger.OutcomeUpToDate, 0, nil
	}
	post, err := postOf(ctx, a.Store, launch, a.Hook.TakesCommands())
	if err != nil {
		return "", 0, err
	}
	asks := addQuestion(&post, launch, bot, a.Hook)
	post.Next = sentences(post.Next, a.otherPulls(launch))
	now, posted, refused := a.Store.Now(), &a.Row.Posted, false
	checks := a.Check != nil
	shown := idOf(&posted.Comment) != "" || posted.Check.ID != 0
	if !shown {
		if piled, err := a.pilesUp(ctx, launch); err != nil {
			return "", 0, err
		} else if piled {
			post.Why = "" // it may end without a run, and a round costs one comment
		}
	}
	n := newsOf(launch, post, shown, now)
	if n.Says != "" {
		r := &report{a, launch, n, launchText(launch, n.Post, a.cause(), a.Base), now}
		var parts []Part
		if a.Hook.Writes.Comments != trigger.Off && (a.mayHaveComment(launch) || !onlyAccepted(launch, bot, a.Hook)) {
			parts = r.comments(asks)
		}
		if checks {
			parts = append(parts, a.Check(Progress{r.key(), digestOf(r.text, n.conclusion), launch, nameOf(launch) + " " + n.Says, r.text, n.conclusion}))
		}
		parts = slices.DeleteFunc(parts, func(p Part) bool { return p.Post.Digest == p.Digest })
		// No comment on the tracker can give a confirmation before its question is there.
		if rest := editEvery - now.Sub(posted.At); n.again > 0 && len(parts) > 0 && rest > 0 && !launch.LatestRun().Confirm {
			return "", rest, nil
		}
		for _, p := range parts {
			if err := r.write(ctx, p); errors.Is(err, provider.ErrNoComments) {
				refused = true
			} else if err != nil {
				return "", 0, err
			}
		}
	}
	switch {
	case refused && !checks:
		return trigger.OutcomeNoComments, 0, nil
	case n.again > 0:
		return "", n.again, nil
	case !posted.At.IsZero():
		return trigger.OutcomeWritten, 0, nil
	}
	return trigger.OutcomeUpToDate, 0, nil
}

// mayHaveComment reports whether the issue may have a comment about the launch. A row that is younger than its launch
// presumes one by an expired row. But a timer gets its first row only when it is due.
func (a *Attempt) mayHaveComment(launch *trigger.Effect) bool {
	post := &a.Row.Posted.Comment
	isFirstRow := launch.Timer != "" && len(launch.History) == 0
	if isFirstRow && post.Began.Equal(launch.CreatedAt) {
		return idOf(post) != ""
	}
	return !post.Began.IsZero()
}

// pilesUp reports whether a launch of a trigger with rounds is needless, or waits behind another one of its bot,
// which may receive the same feedback.
func (a *Attempt) pilesUp(ctx context.Context, launch *trigger.Effect) (bool, error) {
	if launch.State != trigger.StatePending && launch.State != trigger.StateWaiting && !slices.Contains(trigger.PauseReasons(), launch.Reason) {
		return false, nil
	}
	obstacle, err := ops.RoundObstacle(ctx, a.Store, launch)
	if obstacle == nil {
		return false, err
	}
	// Behind is unknown while the tail is still inserting the rows of earlier events.
	waitsForEarlier := obstacle.State == trigger.StatePending && obstacle.Rival == nil
	return waitsForEarlier || obstacle.State.Over(), err
}

// Save stores what the row has written.
func (a *Attempt) Save(ctx context.Context) error {
	return a.Store.EffectUpdate(ctx, a.Row.Fence(), trigger.PostedStep(a.Row.Posted))
}

func digestOf(texts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", texts))
	return hex.EncodeToString(sum[:12])
}

// report is what one attempt posts about a launch, or the comment of an event.
type report struct {
	*Attempt
	launch *trigger.Effect
	news   news
	text   string
	now    time.Time
}

// Progress is what a check run shows of a launch.
type Progress struct {
	// Key identifies the launch, and Digest the rest.
	Key, Digest string
	Launch      *trigger.Effect
	Title, Text string
	// Conclusion is empty while the launch continues.
	Conclusion string
}

// Part is a comment or a check run, and the requests for it. Find returns "" if there is none.
type Part struct {
	Post         *trigger.Post
	Digest       string
	Find, Create func(ctx context.Context) (id string, err error)
	Edit         func(ctx context.Context) error
}

// write makes or edits a part. The row notes that it is about to be made, and then its id. So if an
// answer is lost, the next attempt looks for it before it makes another one.
func (r *report) write(ctx context.Context, p Part) error {
	first := p.Post.Began.IsZero()
	if idOf(p.Post) == "" && !first {
		id, err := p.Find(ctx)
		if err != nil {
			return err
		}
		setID(p.Post, id)
	}
	if idOf(p.Post) != "" {
		if err := p.Edit(ctx); err != nil && !gone(err) {
			return err
		}
	} else {
		if first {
			p.Post.Began = r.now
			if err := r.Save(ctx); err != nil {
				return err
			}
		}
		id, err := r.create(ctx, p)
		if err != nil {
			le := (*trigger.LaunchError)(nil)
			if first && errors.As(err, &le) && le.Definite { // nothing was made, so there is nothing to look for
				p.Post.Began = time.Time{}
				return errors.Join(err, r.Save(ctx))
			}
			return err
		}
		setID(p.Post, id)
	}
	p.Post.Digest = p.Digest
	r.Row.Posted.At = r.Store.Now() // after the response, so that a later comment has certainly followed the post
	return r.Save(ctx)
}

// slowRequest is how long a failed request must have taken to count as timed out, here or at the tracker's gateway.
const slowRequest = 2 * time.Second

// create sends the request for a new part. A tracker may still finish a request that has timed out, so the retry then
// waits before it looks for the part.
func (r *report) create(ctx context.Context, p Part) (string, error) {
	sent := r.Store.Now()
	id, err := p.Create(ctx)
	timedOut := errors.Is(ctx.Err(), context.DeadlineExceeded) || r.Store.Now().Sub(sent) >= slowRequest
	failure, ok := errors.AsType[*trigger.LaunchError](err)
	if !ok || failure.Definite || !timedOut {
		return id, err
	}
	delayed := *failure
	delayed.RetryAfter = max(failure.RetryAfter, window.Request)
	return "", &delayed
}

// key is how the launch's comment and check run are found. It tells nothing about the tenant.
func (r *report) key() string { return digestOf(r.launch.BaseKey()) }

// gone reports whether the tracker no longer has what was to be changed. A person has deleted it, and does
// not want another one.
func gone(err error) bool {
	le := (*trigger.LaunchError)(nil)
	return errors.As(err, &le) && (le.Status == http.StatusNotFound || le.Status == http.StatusGone)
}

// comments returns the launch's comment. A question that can be answered on the tracker gets another one,
// because an edit notifies nobody.
func (r *report) comments(asks bool) []Part {
	posted, steps := &r.Row.Posted, r.launch.LatestRun().Steps
	if !asks || !r.Hook.SyncsComments() || len(steps) == 0 {
		return append(r.answer(&posted.Question), r.comment(&posted.Comment, r.key(), r.text))
	}
	var earlier []Part
	if asked := steps[len(steps)-1].N; asked != posted.Asked {
		earlier = r.answer(new(posted.Question)) // the next question may follow an answer at once
		posted.Asked = asked
		posted.Question = trigger.Post{}
	}
	posted.AskedText = r.launch.Question()
	brief := launchText(r.launch, wording.Post{Says: r.news.Says}, r.cause(), r.Base)
	return append(earlier, r.comment(&posted.Comment, r.key(), brief), r.question(&posted.Question, r.text))
}

func (r *report) question(post *trigger.Post, text string) Part {
	return r.comment(post, digestOf(r.launch.BaseKey(), strconv.Itoa(r.Row.Posted.Asked)), text)
}

// answer returns the comment of the latest question once that is no longer open: with its answer, or a link to that
// on the tracker, and with what the answer has decided.
func (r *report) answer(post *trigger.Post) []Part {
	if idOf(post) == "" {
		return nil
	}
	question := r.Row.Posted.AskedText
	end := wording.QuestionClosed
	answer := r.findAnswer()
	switch {
	case answer != nil:
		question = answer.Question
		end = answerText(answer)
		r.Row.Posted.AskedText = "" // the comment stays so once the launch has forgotten the answer
	case question == "":
		return nil
	}
	return []Part{r.question(post, render(bold(nameOf(r.launch))+" "+wording.Asked+":\n\n"+question)+"\n\n"+end)}
}

// findAnswer returns the answer to the question that was posted last, or nil.
func (r *report) findAnswer() *trigger.Reply {
	steps := r.launch.LatestRun().Steps
	asked := slices.IndexFunc(steps, func(s trigger.RunStep) bool { return s.N == r.Row.Posted.Asked })
	if asked < 0 {
		return nil
	}
	for _, a := range r.launch.Answers() {
		same := steps[asked].Text == "" || steps[asked].Text == trigger.Summary(a.Question) || a.Question == r.Row.Posted.AskedText
		if same && !a.At.Before(steps[asked].At) {
			return &a
		}
	}
	return nil
}

func answerText(answer *trigger.Reply) string {
	by := bold(wording.Person(answer.By))
	if answer.URL != "" && answer.Permission == "" {
		return render(by) + " " + link(wording.AnsweredHere, answer.URL) + "."
	}
	answered := wording.AnsweredOnCard
	if answer.URL != "" {
		answered = wording.AnsweredHere
	}
	text := render(by + " " + answered + ":\n\n" + answer.Text)
	if answer.Permission != "" {
		text += "\n\n" + bold(wording.Decided(answer))
	}
	return text
}

// comment returns the comment that is found by a key. provider.IsOwnComment recognizes its form. It is posted where
// its event came from, and on the issue if the tracker rejects it there.
func (r *report) comment(post *trigger.Post, key, text string) Part {
	p := provider.Post{Key: key, Text: text + "\n\n" + provider.Marker(key)}
	ofExpiredRow := idOf(post) == "" && post.Began.Before(r.Row.CreatedAt)
	if (post.Began.IsZero() || ofExpiredRow) && !r.Row.Posted.OnIssue {
		post.Pull = r.originPull()
	}
	place := func() *tracker.External {
		if post.Pull == 0 {
			return r.Issue
		}
		return &tracker.External{Provider: r.Issue.Provider, Repo: r.Issue.Repo, Number: post.Pull, PullRequest: true}
	}
	return Part{
		Post: post, Digest: digestOf(p.Text),
		Find: func(ctx context.Context) (string, error) { return r.Writer.FindComment(ctx, place(), p, post.Began) },
		Edit: func(ctx context.Context) error { return r.Writer.EditComment(ctx, place(), idOf(post), p) },
		Create: func(ctx context.Context) (string, error) {
			id, err := r.Writer.CreateComment(ctx, place(), p)
			if post.Pull == 0 || !IsPermanent(err) {
				return id, err
			}
			post.Pull = 0
			r.Row.Posted.OnIssue = true
			if err := r.Save(ctx); err != nil {
				return "", err
			}
			return r.Writer.CreateComment(ctx, place(), p)
		},
	}
}

// idOf returns the id of a post; "" if it has none yet.
func idOf(p *trigger.Post) string {
	if p.ID != 0 {
		return strconv.FormatInt(p.ID, 10)
	}
	return p.Ref
}

// setID stores the id of a post, as a number if it is one: older versions read that.
func setID(p *trigger.Post, id string) {
	if p.ID, _ = strconv.ParseInt(id, 10, 64); idOf(p) != id {
		p.ID = 0
		p.Ref = id
	}
}

// Times after which a row looks at its launch again. Changes of the launch's state wake it.
const (
	// quietWait is how long a launch waits before the tracker says why.
	quietWait = 30 * time.Second
	lookMin   = 30 * time.Second
	lookMax   = 5 * time.Minute
	// waitMax is for launches that have not begun. There can be very many.
	waitMax = 6 * time.Hour
	// editEvery is how often the comment about a launch that goes on is edited, at most.
	editEvery = 10 * time.Second
)
