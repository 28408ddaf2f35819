package trigger

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// LaunchRequest is one attempt to launch a bot.
type LaunchRequest struct {
	// Key is the idempotency key. All attempts of one launch have the same (W12,
	// same key, same bytes).
	Key        string
	Attempt    int
	Generation int
	// Bot is how the bot is launched.
	Bot BotSpec
	// Secret is the text of the bot's secret. It signs the request, or stands in it. Don't
	// log it.
	Secret []byte
	// NextSecret, if set, signs the request too, while the bot's secret is rotated.
	NextSecret []byte
	// Body is what to send, byte for byte: a LaunchBody as JSON, or what the bot's own template
	// made.
	Body string
	// URLValues are the values of the expressions in the bot's URL, not yet escaped.
	URLValues URLValues
	// Feed is set for a launch of the feed.
	Feed bool
	// RetriedAt is when a person has last retried the launch, or zero.
	RetriedAt time.Time
	// Test is set if a person only tries whether the bot responds.
	Test bool
	// Judge reads the bot's answer. It is nil if the bot's spec says nothing about answers.
	Judge Judge
	// Record, if set, takes the record of the request before Launch returns. A launcher need not call it.
	Record func(*Exchange)

	// RunID is the bot's id of the run, for a Follower or a Stopper.
	RunID string
	// Answers are the answers that the launch's questions have got, for a Follower.
	Answers []Reply
	// Stopping tells a Follower that the run was asked to stop.
	Stopping bool

	// TenantID, EffectID, SubscriptionID and BotID name what is launched.
	TenantID       string
	EffectID       string
	SubscriptionID string
	BotID          string
	// TraceParent is the W3C trace context of the change that led to the launch, if
	// it had one. Pass it on.
	TraceParent string
}

// Launched is what a bot said about its run when it accepted a launch. State may be empty.
type Launched = Report

// Judge says whether a bot whose status counts (BotAnswer.Counts) has accepted the launch, and what the answer tells of
// the run. An error means that the answer can't be understood. It has nothing of the answer.
type Judge func(status int, body []byte) (accepted bool, run Launched, err error)

// Launcher starts bots. Implement it to start agents in a way of your own.
//
// Launch returns when the bot has accepted or refused the launch, not when its work
// is done. After a crash or a lost answer the engine calls it again with the same
// Key, so start the work once for each key. Return a *LaunchError to say whether to
// try again; after any other error the engine does, or, for an unsafe bot, asks an
// operator. Error messages are stored and shown: keep secrets out. Launch must be
// safe for concurrent use.
type Launcher interface {
	Launch(ctx context.Context, r LaunchRequest) (Launched, error)
}

// Follower is a Launcher of bots that don't report by themselves (BotSpec.Followed): the engine
// asks it how their runs go.
type Follower interface {
	// Follow returns how a run goes. The request is the one that launched it, without its body.
	Follow(ctx context.Context, r LaunchRequest) (Report, error)
}

// Stopper is a Launcher that can ask a bot to end a run, once.
type Stopper interface {
	// Stop returns an error if the bot was not told. The request is as for Follow.
	Stop(ctx context.Context, r LaunchRequest) error
}

// ErrAddressDenied is the Cause of a LaunchError whose request was for an address outside the allowed networks.
var ErrAddressDenied = errors.New("the address is outside the allowed networks")

// LaunchError says why a launch did not succeed.
type LaunchError struct {
	Message string
	// Permanent errors are not retried: the row fails immediately (W5, retries).
	Permanent bool
	// RetryAfter is the shortest time until the next attempt, if the bot named one.
	RetryAfter time.Duration
	// Busy: the bot takes no launches for now. That is no failure, and uses up no attempt.
	Busy bool
	// Definite errors prove that the bot did not start: the request was refused, or
	// never sent. Only after these is an unsafe bot asked again (W8, unsafe bots).
	Definite bool
	// Status is the HTTP status of the answer; 0 if there was none.
	Status int
	// Received is set if the bot has read the launch, even without an answer. The failure may then be due to this launch.
	Received bool
	// Host is where an HTTP request was sent.
	Host string
	// Said is the reason that the bot gave, as one short line. It is stored, but not logged.
	Said string
	// MemberMessage is set with Permanent if a bot with for_members blames the member's input. The member reads it.
	MemberMessage string
	// Cause is what errors.Is and errors.As see. It may contain secrets: log
	// Message instead.
	Cause error
}

func (e *LaunchError) Error() string { return e.Message }

func (e *LaunchError) Unwrap() error { return e.Cause }

// LaunchBody is the JSON body of a launch. It is the same in all attempts; their
// number is in a header (W12, same key, same bytes).
type LaunchBody struct {
	Type string `json:"type"` // "launch", or "test" (package launch)
	// ReportURL is where the bot reports about its run.
	ReportURL    string             `json:"report_url,omitempty"`
	EffectID     string             `json:"effect_id"`
	TenantID     string             `json:"tenant_id"`
	Event        LaunchEvent        `json:"event"`
	Card         *LaunchCard        `json:"card,omitempty"` // nil if the event has none
	Subscription LaunchSubscription `json:"subscription"`
	Bot          LaunchBot          `json:"bot"`
	Args         map[string]string  `json:"args"`
	// SlackText is args.text in Slack's formatting, with the author's own links and mentions. Only bots of the kind
	// slack get it.
	SlackText string `json:"slack_text,omitempty"`
	// State is only in a feed's launches. Comment is then the event's comment, unless the application has sent it.
	State   *LaunchState   `json:"state,omitempty"`
	Comment *LaunchComment `json:"comment,omitempty"`
	// Names is nil unless the bot has `names`.
	Names *BodyNames `json:"names,omitempty"`
	// LaunchDigest is nil unless the subscription has `digest`.
	*LaunchDigest
	// Vars are the subscription's vars. The engine sends an empty object if it has none.
	Vars map[string]string `json:"vars,omitzero"`
}

// About returns what people call the launch: the card's name and title, or the subscription's
// name if there is no card.
func (b *LaunchBody) About() string {
	if b.Card == nil {
		return b.Subscription.Name
	}
	return b.Card.Name + ": " + b.Card.Title
}

// BodyNames has the display names for the ids in a launch's body, as they were at its first attempt.
type BodyNames struct {
	Card    string            `json:"card" doc:"the card's display name, or else its title. Empty without a card"`
	URL     string            `json:"url" doc:"where people see the card. Empty without a card, or if the card was deleted"`
	Board   string            `json:"board" doc:"the board's title. Empty without a board"`
	Columns map[string]string `json:"columns" doc:"the names of the body's columns, by id"`
	Labels  map[string]string `json:"labels" doc:"the names of the body's labels, by id"`
	People  map[string]string `json:"people" doc:"the names of the body's people, by id"`
}

// LaunchNames has the display names that the wording of a message needs.
type LaunchNames struct {
	// Card is empty if only the card's title is shown.
	Card string `json:"card,omitempty"`
	// Actor, Added and Removed stand for the event's fields, and FromBoard for the board that the card has left.
	Actor     string   `json:"actor,omitempty"`
	Added     []string `json:"added,omitempty"`
	Removed   []string `json:"removed,omitempty"`
	FromBoard string   `json:"from_board,omitempty"`
}

// LaunchEvent is the event that fired the subscription.
type LaunchEvent struct {
	ID string `json:"id"`
	Event
	Conversation
	// ColumnNames has the names of the event's columns, by id. Only bots of the kind slack get it.
	ColumnNames map[string]string `json:"column_names,omitempty"`
	// TriggerTitles has the titles of the triggers that a message names, by name. Only bots of the kind slack get it.
	TriggerTitles map[string]string `json:"trigger_titles,omitempty"`
	// DisplayNames is set if the launch is about a declared board. Only bots of the kind slack get it.
	DisplayNames *LaunchNames `json:"display_names,omitempty"`
}

// LaunchCard is the card's text at the time of the launch. The event's snapshots
// have its labels and column at the time of the event.
type LaunchCard struct {
	ID string `json:"id"`
	// Name is what people call the card: "octo/hello#12" or "work-7".
	Name     string            `json:"name"`
	Rev      int64             `json:"rev"`
	Title    string            `json:"title"`
	Body     string            `json:"body"`
	External *tracker.External `json:"external,omitempty"`
	// Key is the application's id of a keyed card.
	Key string `json:"key,omitempty"`
	// URL is the address of the card's issue or page. Only bots of the kind slack get it.
	URL string `json:"url,omitempty"`
	// Author is who wrote the card's issue. Earlier releases don't send it.
	Author *Author `json:"author,omitempty"`
	// Branch and PullRequest are the latest that a run of the card has reported. Only bots of the kind pull
	// get them.
	Branch      string `json:"branch,omitempty"`
	PullRequest string `json:"pull_request,omitempty"`
}

// LaunchSubscription is the subscription that fired.
type LaunchSubscription struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Revision int64  `json:"revision"`
	// For or Idle is the duration that has passed before the launch. Only bots of the kind slack get them.
	For  string `json:"for,omitempty"`
	Idle string `json:"idle,omitempty"`
}

// LaunchBot is the bot that is launched.
type LaunchBot struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}
