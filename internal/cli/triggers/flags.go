package triggers

import (
	"errors"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// disabledFlag is for what is made but not enabled.
type disabledFlag struct {
	Disabled bool `env:"-" help:"Create it disabled."`
}

func (f *disabledFlag) Set(body output.Item) {
	output.Given(body, "disabled", true, f.Disabled)
}

// subscriptionFlags are the fields of a subscription.
type subscriptionFlags struct {
	Title     *string           `field:"title" env:"-" help:"What pages and messages call it instead of its name. Empty for none." placeholder:"TEXT"`
	Bot       *string           `field:"bot" env:"-" help:"The bot. Empty to replace it with --do." placeholder:"BOT"`
	Kind      input.Names       `field:"on.kinds" env:"-" help:"It fires on events of this kind: card.created, card.moved, …" placeholder:"KIND"`
	Board     string            `field:"on.board" env:"-" help:"Only on this board. The columns of the other flags are its columns, by name or id." placeholder:"BOARD"`
	Cards     *string           `field:"on.cards" env:"-" help:"Which cards it sees: issues, pull_requests or all. Empty to remove the choice." placeholder:"WHICH"`
	From      string            `field:"on.from" env:"-" help:"It fires when a card leaves this column." placeholder:"COLUMN"`
	To        string            `field:"on.to" env:"-" help:"It fires when a card enters this column." placeholder:"COLUMN"`
	Command   string            `field:"on.command" env:"-" help:"It fires when a new comment has this command, such as /fix." placeholder:"NAME"`
	Schedule  string            `field:"on.schedule" env:"-" help:"It fires on a cron schedule: minute, hour, day of the month, month and weekday. With --board, it fires for each matching card." placeholder:"'0 9 * * 1-5'"`
	Zone      string            `field:"on.zone" env:"-" help:"The time zone of the schedule, of an action's due and of dates in expressions; UTC by default." placeholder:"ZONE"`
	Missed    string            `field:"missed" env:"-" help:"What to do about missed scheduled times. once: launch the latest one late; skip: launch none." placeholder:"POLICY"`
	Overlap   string            `field:"overlap" env:"-" help:"What to do if an earlier launch is still in progress. skip: launch nothing; queue: the launch waits." placeholder:"POLICY"`
	Actor     input.Names       `field:"on.actors" env:"-" help:"Only if this login caused it, or this bot: bot:NAME." placeholder:"ID"`
	Column    input.Names       `field:"if.columns" env:"-" help:"The card is in one of these columns." placeholder:"COLUMN"`
	Label     input.Names       `field:"if.labels_all" env:"-" help:"The card has all of these labels." placeholder:"LABEL"`
	AnyLabel  input.Names       `field:"if.labels_any" env:"-" help:"The card has one of these labels." placeholder:"LABEL"`
	NoLabel   input.Names       `field:"if.labels_none" env:"-" help:"The card has none of these labels." placeholder:"LABEL"`
	Assignee  input.Names       `field:"if.assignees" env:"-" help:"One of these people is assigned." placeholder:"ID"`
	When      *string           `field:"when" env:"-" help:"A condition in CEL." placeholder:"CEL"`
	Mode      string            `field:"mode" env:"-" help:"direct launches the bot, promote records it on the card." placeholder:"MODE"`
	ToColumn  string            `field:"to_column" env:"-" help:"With promote: the column that the card moves to." placeholder:"COLUMN"`
	Do        []string          `env:"-" sep:"none" help:"An action instead of a bot: move=Review, add_labels=a,b, remove_labels, assign, unassign, comment, create.title and so on. An empty value removes the field, and --do = the action." placeholder:"FIELD=VALUE"`
	Then      []string          `env:"-" sep:"none" help:"An action for when the run has started, needs_input, succeeded, failed or stopped: succeeded.move=Review. The fields are those of --do; succeeded= removes that action." placeholder:"WHEN.FIELD=VALUE"`
	Consume   input.Names       `field:"consume" env:"-" help:"One-shot labels: a launch removes them from the card." placeholder:"LABEL"`
	Rank      *int              `field:"rank" env:"-" help:"If several triggers consume the same one-shot label, the lowest rank gets it. The actions of one event apply by rank, lowest first."`
	PerMinute *int              `field:"max_per_minute" env:"-" name:"max-per-minute" help:"Pause the trigger if it matches more often within a minute; 0 for no limit."`
	PerCard   *int              `field:"max_per_card" env:"-" name:"max-per-card" help:"Hold launches for approval beyond this many for one card within 24 hours; 0 for no limit."`
	Rounds    *int              `field:"rounds" env:"-" help:"React to checks, conflicts and other triggers' runs that it has caused. After this many launches for a card without a person's comment, review or release, hold the next; 0 for none." placeholder:"N"`
	Approve   *bool             `field:"approve" env:"-" negatable:"" help:"Require approval before each launch."`
	For       *string           `field:"for" env:"-" help:"Fire once when the conditions have held this long without a break: 90m, 3d." placeholder:"DURATION"`
	Idle      *string           `field:"idle" env:"-" help:"Like --for, but a change or comment by a person or a run postpones it. With --schedule: only cards without activity for this long." placeholder:"DURATION"`
	Digest    *bool             `field:"digest" env:"-" negatable:"" help:"With --schedule and --board: send one launch that lists the matching cards."`
	Feed      *bool             `field:"feed" env:"-" negatable:"" help:"Launch the bot with the card's state after every change of a keyed card."`
	Compact   *bool             `field:"compact" env:"-" negatable:"" help:"With --feed: send only the card's state and the comment, and never its description."`
	Blockers  *bool             `field:"wait_for_blockers" env:"-" name:"wait-for-blockers" negatable:"" help:"Wait until the card's blockers are finished."`
	Order     *string           `field:"order" env:"-" help:"Send launches in the order of their events: card for those of each card, trigger for all. Empty for no order." placeholder:"SCOPE"`
	OnLeave   string            `field:"on_leave" env:"-" help:"What happens if the card is taken back: keep, cancel an unsent launch, or also stop a run. By default stop with --then, and otherwise keep." placeholder:"POLICY"`
	Outsiders string            `field:"outsiders" env:"-" help:"What to do with an event from someone without triage access on the tracker: hold, allow or ignore. By default a bot is held, an action or a Slack message is allowed, and a command is ignored." placeholder:"POLICY"`
	Arg       map[string]string `field:"args" env:"-" mapsep:"none" help:"Arguments that are sent to the bot." placeholder:"NAME=TEXT"`
}

func (f *subscriptionFlags) Set(body output.Item) error {
	resource.SetFields(body, f)
	if f.Order != nil && *f.Order == "" {
		body["order"] = nil
	}
	if f.Cards != nil && *f.Cards == "" {
		output.Mapping(body["on"])["cards"] = nil
	}
	return errors.Join(setActions(body, "do", f.Do), setActions(body, "then", f.Then))
}

type newSubscriptionFlags struct {
	subscriptionFlags
	disabledFlag
}

func (f *newSubscriptionFlags) Set(body output.Item) error {
	title := body.Str("title")
	if f.Title != nil {
		title = *f.Title
	}
	name := tracker.NameFor(title)
	output.Given(body, "name", name, body["name"] == nil && name != "")
	f.disabledFlag.Set(body)
	return f.subscriptionFlags.Set(body)
}
