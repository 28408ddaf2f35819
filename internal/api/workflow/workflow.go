// Package workflow gives a board the triggers that take a card from its start to a merged pull request.
// `triggerd init` and the web UI share it. It calls the API, and only adds what a tenant lacks.
package workflow

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"net/http"
	"reflect"
	"regexp"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// startLabel starts a card where no column can.
const startLabel = "agent"

// steps are the triggers of the template, in order.
var steps = []string{"start", "fix", "revise", "finish", "back"}

// usualBot is the bot of the template.
var usualBot = trigger.BotSpec{Kind: trigger.BotPull, RetryRuns: 2, MaxDuration: "1h", May: []trigger.Right{trigger.RightRead, trigger.RightComment}}

// Plan is the workflow of one board, and what the tenant has of it.
type Plan struct {
	// Bot is the name of the bot whose runner works on the cards.
	Bot string
	// File is the workflow as a triggers.yaml; "" if all of it belongs to another repository on the board.
	File string
	// Kept and Missing name the bot, triggers and columns that exist and that Apply creates, as in "trigger fix".
	Kept, Missing []string
	// FollowsPulls is set if one of the tenant's connections links pull requests.
	FollowsPulls bool
	// Unlimited is set if the bot will have no max_duration.
	Unlimited bool

	api      *client.Client
	tenant   string
	board    api.Board
	etag     string
	hook     *api.Hook // nil for a local board
	stages   Stages
	newParts string // a triggers.yaml with only what is missing; empty if that is nothing
	complete string // File with the board's own bot, whatever the tenant has
	extended bool   // board has columns that are not stored yet

	clone    Clone
	declared map[string]settings // the resources of the clone's file
	triggers []api.Subscription  // the tenant's
	botOwner string              // the board whose file declares Bot, if that is another
	joins    bool                // what the board has may be in another repository's file
}

// NewPlan reads what a tenant has, and changes nothing.
func NewPlan(ctx context.Context, c *client.Client, tenant, board string) (*Plan, error) {
	return NewPlanFor(ctx, c, tenant, board, Clone{})
}

// NewPlanFor is NewPlan for a repository. The plan keeps the names in its file, and leaves other repositories theirs.
func NewPlanFor(ctx context.Context, c *client.Client, tenant, board string, clone Clone) (_ *Plan, err error) {
	p := &Plan{api: c, tenant: tenant, clone: clone}
	p.declared, _ = p.resourcesOf([]byte(clone.File))
	if err := p.planBoard(ctx, board); err != nil {
		return nil, err
	}
	bots, err := list[api.Bot](ctx, c, p.path("bots"))
	if err != nil {
		return nil, err
	}
	triggers, err := list[api.Subscription](ctx, c, p.path("subscriptions"))
	if err != nil {
		return nil, err
	}
	p.triggers = triggers
	stored := p.planBot(bots)
	whole := file{Stages: p.stages, Board: p.board.Name, Bot: p.Bot, Label: startLabel, Names: make(map[string]string)}
	missing := whole
	missing.Names = make(map[string]string)
	prefix := p.triggerPrefix()
	p.joins = p.joins && !p.declaresSteps(prefix)
	for _, step := range steps {
		name := prefix + step
		at := slices.IndexFunc(triggers, func(s api.Subscription) bool { return s.Name == name })
		other := slices.IndexFunc(triggers, func(s api.Subscription) bool { return p.covers(&s.SubscriptionSpec, step) })
		switch {
		case at >= 0:
			whole.Names[step] = name
			p.Kept = append(p.Kept, "trigger "+name)
		case other >= 0:
			p.Kept = append(p.Kept, "trigger "+triggers[other].Name+" (in place of "+step+")")
		default:
			whole.Names[step] = name
			missing.Names[step] = name
			p.Missing = append(p.Missing, "trigger "+name)
		}
	}
	whole.HasBot = p.botOwner == ""
	if p.complete, err = whole.text(); err != nil {
		return nil, err
	}
	return p, p.render(whole, missing, stored)
}

// render sets the plan's texts. stored is the tenant's bot, or nil.
func (p *Plan) render(whole, missing file, stored *api.Bot) (err error) {
	bot := &usualBot
	unedited := stored == nil || reflect.DeepEqual(&stored.BotSpec, bot) // or else applying the file would reset it
	whole.HasBot = unedited && p.botOwner == ""
	missing.HasBot = stored == nil
	if stored != nil {
		bot = &stored.BotSpec
	}
	p.Unlimited = bot.MaxDuration == ""
	if p.File, err = whole.text(); err == nil && (missing.HasBot || len(missing.Names) > 0) {
		p.newParts, err = missing.text()
	}
	if p.joins {
		p.File = p.newParts
		p.complete = p.newParts
	}
	return err
}

// planBoard reads the board and its connection, and finds the stages.
func (p *Plan) planBoard(ctx context.Context, name string) (err error) {
	if p.etag, err = p.api.Get(ctx, p.path("boards", name), nil, &p.board); err != nil {
		return err
	}
	hooks, err := Hooks(ctx, p.api, p.tenant)
	if err != nil {
		return err
	}
	if at := slices.IndexFunc(hooks, func(h api.Hook) bool { return h.BoardID == p.board.Name }); at >= 0 {
		p.hook = &hooks[at]
	}
	p.joins = slices.ContainsFunc(hooks, func(h api.Hook) bool { return h.BoardID == p.board.Name && p.clone.mayHaveJoined(&h) })
	p.FollowsPulls = slices.ContainsFunc(hooks, func(h api.Hook) bool { return h.LinkPullRequests })
	if p.statusIsLabel() { // its other statuses, such as Abandoned, must not become stages by their position
		stored := p.board.Columns
		p.board.Columns = withStages(stored)
		for _, c := range p.board.Columns {
			if !slices.Contains(stored, c) {
				p.extended = true
				p.Missing = append(p.Missing, "column "+c.Title())
			}
		}
	}
	p.stages = StagesOf(p.board.Columns)
	if p.hook != nil && p.hook.Project == "" {
		p.stages.Todo = p.hook.Columns.Open
		p.stages.Done = p.hook.Columns.Closed
	}
	// In the first column, every new card would start.
	if p.lacksProject() || p.stages.Ready == p.stages.Todo {
		p.stages.Ready = ""
	}
	return nil
}

func (p *Plan) statusIsLabel() bool { return p.hook != nil && p.hook.StatusLabels != "" }

// covers reports whether a trigger already does a step's work. Beside it, the step would do that twice.
func (p *Plan) covers(s *trigger.SubscriptionSpec, step string) bool {
	if s.On.BoardID != "" && s.On.BoardID != p.board.Name {
		return false
	}
	launches := s.BotID == p.Bot
	moves := s.Do != nil && s.Do.Move != ""
	switch step {
	case "start":
		if p.stages.Ready == "" {
			return launches && tracker.ContainsFold(s.If.LabelsAll, startLabel)
		}
		return launches && (s.On.To == p.stages.Ready || slices.Contains(s.If.Columns, p.stages.Ready))
	case "fix":
		return launches && s.On.Command == "fix"
	case "revise":
		return launches && slices.Contains(s.On.Kinds, tracker.KindChangesRequested)
	case "finish":
		return moves && slices.Contains(s.On.Kinds, tracker.KindMerged)
	}
	return moves && slices.Contains(s.On.Kinds, tracker.KindPullClosed)
}

// Apply creates what is missing. After an error, a new plan does the rest.
func (p *Plan) Apply(ctx context.Context) (result apply.Result, err error) {
	if p.extended {
		if _, err := p.api.Do(ctx, client.Request{Method: http.MethodPut, Path: p.path("boards", p.board.Name), Body: p.board, IfMatch: p.etag}, nil); err != nil {
			return result, err
		}
	}
	if p.extended && p.hook.HasToken { // connecting creates the labels
		if err := p.api.Post(ctx, p.path("connect"), api.TrackerBody{Provider: p.hook.Provider, Board: p.board.Name}, nil); err != nil {
			return result, err
		}
	}
	if p.newParts != "" {
		// Only a repository keeps the workflow as a file.
		err = p.api.Post(ctx, p.path("apply"), api.ApplyBody{File: p.newParts, Unmanaged: p.clone == Clone{}}, &result)
	}
	return result, err
}

// Start says how a person starts a card, such as "add the label agent to an issue".
func (p *Plan) Start(ctx context.Context) string {
	what := "a card"
	if p.hook != nil {
		what = "an issue"
	}
	if p.stages.Ready == "" {
		return "add the label " + startLabel + " to " + what
	}
	ready := (&tracker.Board{BoardSpec: p.board.BoardSpec}).ColumnTitle(p.stages.Ready)
	if !p.statusIsLabel() {
		return "move " + what + " to " + ready
	}
	return "add the label " + p.spelled(ctx, p.hook.StatusLabels+"/"+ready) + " to " + what
}

// spelled returns a status label as the tracker spells it, if the connection's check lists it.
func (p *Plan) spelled(ctx context.Context, label string) string {
	var checked api.Checked
	_, _ = p.api.Get(ctx, p.path("hooks", p.hook.Name, "check"), nil, &checked) // the spellings differ only in case
	pattern := regexp.MustCompile(`(?i)` + regexp.QuoteMeta(label))
	for _, step := range checked.Steps {
		label = cmp.Or(pattern.FindString(step.Text), label)
	}
	return label
}

// RunnerCommand returns the command that runs a coding agent as a bot, in a clone without the file of `triggerd init`.
func RunnerCommand(bot, agent string) string {
	return "triggerd bots run --bot " + bot + " --agent " + agent + " --pull-request --check 'make test'"
}

// Hooks returns a tenant's connections.
func Hooks(ctx context.Context, c *client.Client, tenant string) ([]api.Hook, error) {
	return list[api.Hook](ctx, c, client.Path("tenants", tenant, "hooks"))
}

func (p *Plan) path(segments ...string) string {
	return client.Path(append([]string{"tenants", p.tenant}, segments...)...)
}

func list[T any](ctx context.Context, c *client.Client, path string) ([]T, error) {
	items, _, err := c.List(ctx, path, nil, math.MaxInt32)
	all := make([]T, len(items))
	for i := 0; i < len(items) && err == nil; i++ {
		err = json.Unmarshal(items[i], &all[i])
	}
	return all, err
}

// lacksProject reports whether the tracker shows no columns, because it has them only on a project.
func (p *Plan) lacksProject() bool {
	if p.hook == nil || p.hook.Project != "" {
		return false
	}
	known := providers.Of(&p.hook.HookSpec)
	return known != nil && known.Info().Projects
}
