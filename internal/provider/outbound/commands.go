package outbound

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// cardRows is how many of a card's newest rows are considered, besides those that are under way.
	cardRows = 200
	// paragraphsMax limits a reply.
	paragraphsMax = 15
	// settleTime is how long a command waits for launches that a worker is checking or sending.
	settleTime = 20 * time.Second
)

// errUnsettled has a command's row tried again in a moment.
var errUnsettled = &trigger.LaunchError{Message: "the card's launches are changing", Definite: true, Busy: true, RetryAfter: time.Second}

// Commands applies commands to triggerd (tracker.KindCommand). It is safe for concurrent use.
type Commands struct {
	Store trigger.Store
	Dead  *ops.DeadLetters
	Runs  *engine.Runs
	// AuditRetention is how long new audit entries stay; 400 days if it is 0.
	AuditRetention time.Duration
}

// command is one attempt at a command.
type command struct {
	*Commands
	row  *trigger.Effect
	hook *trigger.Hook
	card *tracker.Card
	by   string
	// launches are the card's launches and actions, oldest first.
	launches []trigger.Effect
	bots     map[string]*trigger.Bot

	reply   []string
	changes []trigger.Change
}

// Apply applies the command of a claimed row, and stores the reply on the row for an Attempt to post. It returns
// an outcome if there is nothing to post. After a crash it may be repeated: it finds its own decisions.
func (cs *Commands) Apply(ctx context.Context, row *trigger.Effect) (trigger.Outcome, error) {
	if row.Posted.Reply != "" {
		return "", nil
	}
	a := &Attempt{Store: cs.Store, Row: row}
	switch outcome, err := a.Begin(ctx); {
	case outcome != "" || err != nil:
		return outcome, err
	case !a.Hook.TakesCommands():
		return trigger.OutcomeHookChanged, nil
	case a.Card == nil || a.Card.Incarnation != row.Event.After.Incarnation:
		return trigger.OutcomeCardGone, nil
	}
	c := &command{Commands: cs, row: row, hook: a.Hook, card: a.Card, by: tracker.Clip(redact.OneLine(trigger.AuthorName(row.Event.Actor)), tracker.AssigneeMaxBytes/2)}
	if err := c.run(ctx); errors.Is(err, tracker.ErrConflict) {
		return "", errUnsettled
	} else if err != nil {
		return "", err
	}
	if !a.Hook.HasToken() {
		return trigger.OutcomeApplied, nil
	}
	if len(c.reply) > paragraphsMax {
		c.reply = append(c.reply[:paragraphsMax], "…")
	}
	row.Posted.Reply = strings.Join(c.reply, "\n\n")
	return "", a.Save(ctx)
}

func (c *command) run(ctx context.Context) error {
	word := cmp.Or(c.row.Event.Notice, &tracker.Notice{}).Name
	if err := c.read(ctx, word); err != nil {
		return err
	}
	var err error
	switch word {
	case "why":
		return c.why(ctx)
	case "stop":
		err = c.stop(ctx)
	case "approve":
		err = c.approve(ctx)
		c.pointToQuestions()
	case "retry":
		err = c.retry(ctx)
	default:
		c.sayIfSilent(wording.Help)
		return nil
	}
	if err != nil {
		return err
	}
	now := c.Store.Now()
	return c.Store.Audit().Save(ctx, &trigger.AuditEntry{
		TenantID: c.row.TenantID, ID: trigger.AuditID(now), Revision: 1, At: now, TokenName: c.by, Role: trigger.RoleEditor,
		Operation: "command-" + word, Method: http.MethodPost, Path: c.row.Event.Notice.URL, Retention: c.AuditRetention,
		AuditEnd: trigger.AuditEnd{Outcome: trigger.AuditDone, Status: http.StatusOK, EndedAt: now, Changes: c.changes},
	})
}

// read reads the card's launches. It returns errUnsettled while an earlier command has yet to be applied, or an
// earlier launch is about to start or to be held.
func (c *command) read(ctx context.Context, word string) error {
	bots, err := c.Store.Bots().List(ctx, c.row.TenantID)
	if err != nil {
		return err
	}
	c.bots = make(map[string]*trigger.Bot)
	for i := range bots {
		c.bots[bots[i].ID] = &bots[i]
	}
	rows, err := rowscan.OfCard(ctx, c.Store, c.row.TenantID, c.card.ID, trigger.ViewWhole, cardRows)
	if err != nil {
		return err
	}
	patient := c.Store.Now().Sub(c.row.CreatedAt) < settleTime
	for _, row := range slices.Backward(rows) {
		earlier := row.EventSeq < c.row.EventSeq
		launch := row.Job().ForBot() && (!onlyNotifies(c.bots[row.BotID]) || row.State == trigger.StateHeld) || row.Job() == trigger.JobDo
		switch {
		case earlier && row.Event.Kind == tracker.KindCommand && row.State.Live() && row.Posted.Reply == "":
			return errUnsettled
		case !launch:
			continue
		case earlier && row.State == trigger.StateClaimed && (patient || word == "stop"),
			earlier && row.State == trigger.StatePending && row.Lane == trigger.LanePromotions && patient:
			return errUnsettled
		}
		c.launches = append(c.launches, row)
	}
	return nil
}

// known returns the launches that the command's author can have meant: those of earlier changes. A poll may apply
// a later change before the comment.
func (c *command) known() []trigger.Effect {
	return slices.DeleteFunc(slices.Clone(c.launches), func(row trigger.Effect) bool {
		return row.EventSeq > c.row.EventSeq || row.Event.TrackerAt.After(c.row.Event.TrackerAt.Add(time.Millisecond))
	})
}

// stop discards the launches that have not started, so that none takes the place of a run, and then stops the runs.
func (c *command) stop(ctx context.Context) error {
	launches := slices.DeleteFunc(c.known(), func(row trigger.Effect) bool {
		return !row.Job().ForBot() && row.State != trigger.StateHeld && !c.decided(&row)
	})
	for i := range launches {
		row := &launches[i]
		queued := row.State == trigger.StatePending && !row.Deferred()
		waits := row.State == trigger.StateWaiting && !row.Reason.AwaitsTime()
		unsent := queued || waits || row.State == trigger.StateHeld
		if !unsent && !c.decided(row) {
			continue
		}
		discarded, err := c.decide(ctx, row, trigger.ActionDiscard, false)
		if err == nil {
			err = c.describe(ctx, discarded)
		}
		if err != nil {
			return err
		}
	}
	for i := range launches {
		row := &launches[i]
		run := row.LatestRun()
		var err error
		if row.State == trigger.StateRunning || row.Deferred() {
			row, _, err = c.Runs.Stop(ctx, row.TenantID, row.ID, c.by)
		} else if c.row.Lost+len(c.row.Errors) == 0 || run.StopBy != c.by || run.StopAt.Before(c.row.CreatedAt) {
			continue // no earlier attempt has stopped it
		}
		if err != nil {
			return err
		}
		c.changes = append(c.changes, trigger.Change{Kind: "effect", ID: row.ID})
		if err := c.describe(ctx, row); err != nil {
			return err
		}
	}
	c.sayIfSilent(wording.NothingToStop)
	return nil
}

// approve approves the card's text as it was when the comment was written, and releases the launches that wait
// for a person. On a linked pull request, which does not show that text, it approves none (W15, outsiders). On an
// outsider's, it releases nothing, because the outsider has chosen the cards that it links.
func (c *command) approve(ctx context.Context) error {
	e := &c.row.Event
	pull := e.After.LinkedPull(e.Notice.URL)
	onIssue := pull == ""
	link := c.card.Link(pull)
	foreign := link == nil || !c.card.Counts(link)
	approval := tracker.Approval{Rev: e.CardRev, At: e.TrackerAt}
	if onIssue && !c.card.Covers(approval) {
		c.sayIfSilent(wording.EditedSince)
		return nil
	}
	nothingHeld := wording.NothingToRelease
	if onIssue && !c.card.TextAuthor().IsZero() {
		nothingHeld = wording.TextApproved
		c.changes = append(c.changes, trigger.Change{Kind: "card", ID: c.card.ID})
		_, err := c.Dead.Board.Edit(ctx, c.card.TenantID, c.card.ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			if card == nil || card.Incarnation != c.card.Incarnation || !card.Approve(approval) {
				return nil, nil, nil
			}
			return card, nil, nil
		})
		if err != nil {
			return err
		}
	}
	for _, row := range c.known() {
		switch {
		case !c.decided(&row) && (row.State != trigger.StateHeld || !row.Reason.AsksPerson()):
		case !wording.Approvable(&row):
			c.say(nameOf(&row), wording.OutsiderAsked)
		case !onIssue && (foreign || row.Reason == trigger.ReasonOutsider || row.Reason == trigger.ReasonOutsiderEdit):
			c.say(nameOf(&row), wording.ApproveOnIssue)
		default:
			if _, err := c.decide(ctx, &row, trigger.ActionRelease, onIssue); err != nil {
				return err
			}
			c.say(nameOf(&row), wording.Released)
		}
	}
	c.sayIfSilent(nothingHeld)
	return nil
}

// pointToQuestions says how to answer the open questions, for which a person may have meant an approval.
func (c *command) pointToQuestions() {
	for i := range c.launches {
		row := &c.launches[i]
		var post wording.Post
		if !addQuestion(&post, row, c.bots[row.BotID], c.hook) {
			continue
		}
		if row.Run.Confirm {
			post.Next += " " + wording.SayYes
		}
		c.say(nameOf(row), wording.StillAsks+" "+post.Next)
	}
}

// retry starts each bot's latest launch again, if that has failed or was stopped. One that waits for a red base
// checks again. It approves no text.
func (c *command) retry(ctx context.Context) error {
	seen := make(map[string]bool)
	for _, row := range slices.Backward(c.known()) {
		skipped := row.State.Over() && !row.Outcome.Launched() && !c.decided(&row)
		if !row.Job().ForBot() || skipped || row.Reason.AwaitsTime() {
			continue
		}
		if seen[row.BotID] && !row.AwaitsBase() {
			continue
		}
		seen[row.BotID] = true
		if !wording.Retriable(&row) && !row.AwaitsBase() && !c.decided(&row) {
			continue
		}
		action := trigger.ActionReplay
		if row.State == trigger.StateDone {
			action = trigger.ActionRerun
		}
		retried, err := c.decide(ctx, &row, action, false)
		if err != nil {
			return err
		}
		exceeds, err := ops.ExceedsBudget(ctx, c.Store, retried)
		if err != nil {
			return err
		}
		reply := wording.Restarted
		if retried.AwaitsBase() {
			reply = wording.Rechecks
		}
		if exceeds {
			reply += " " + wording.ExceedsBudget
		}
		c.say(nameOf(&row), reply)
	}
	c.sayIfSilent(wording.NothingToRetry)
	return nil
}

// decide applies the command's decision to a launch, once.
func (c *command) decide(ctx context.Context, row *trigger.Effect, action trigger.Action, approves bool) (*trigger.Effect, error) {
	c.changes = append(c.changes, trigger.Change{Kind: "effect", ID: row.ID})
	return c.Dead.Decide(ctx, trigger.Decision{
		TenantID: row.TenantID, EffectID: row.ID, ID: c.row.Event.EID, Action: action, By: c.by,
		CardRev: c.row.Event.CardRev, NoApproval: !approves,
	})
}

// decided reports whether an earlier attempt has decided about a launch.
func (c *command) decided(row *trigger.Effect) bool {
	return slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool { return h.ID == c.row.Event.EID })
}

// describe adds a launch's state to the reply.
func (c *command) describe(ctx context.Context, row *trigger.Effect) error {
	post, err := postOf(ctx, c.Store, row, true)
	addQuestion(&post, row, c.bots[row.BotID], c.hook)
	c.say(nameOf(row), strings.TrimSpace(post.Says+post.Why+". "+post.Next))
	return err
}

func (c *command) say(name, clause string) {
	if text := render(bold(name) + " " + clause); !slices.Contains(c.reply, text) {
		c.reply = append(c.reply, text)
	}
}

// sayIfSilent replies in triggerd's own name, unless the reply says something else.
func (c *command) sayIfSilent(clause string) {
	if len(c.reply) == 0 {
		c.reply = []string{bold(ownName) + " " + clause}
	}
}
