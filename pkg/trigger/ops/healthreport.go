package ops

import (
	"time"

	"github.com/triggerd/triggerd/internal/model/problemkind"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TroubleKind is what is not all right.
type TroubleKind string

// The troubles. problemkind.Table describes them.
const (
	TroubleNoReplica          TroubleKind = "no_replica"
	TroubleSecret             TroubleKind = "secret_sealed"
	TroubleLog                TroubleKind = "log_not_read"
	TroubleUnlogged           TroubleKind = "events_not_logged"
	TroubleFailed             TroubleKind = "failed"
	TroubleReconcile          TroubleKind = "reconcile"
	TroubleNeedsInput         TroubleKind = "needs_input"
	TroubleHook               TroubleKind = "hook_failing"
	TroubleWebhook            TroubleKind = "webhook_refused"
	TroubleOutbox             TroubleKind = "outbox_rejected"
	TroubleCardChanges        TroubleKind = "card_changes_stuck"
	TroubleBoardChanges       TroubleKind = "board_changes_stuck"
	TroubleOutboxIndex        TroubleKind = "outbox_index_missing"
	TroublePayload            TroubleKind = "payload_omitted"
	TroubleReference          TroubleKind = "reference_broken"
	TroubleLabel              TroubleKind = "label_vanished"
	TroubleRepository         TroubleKind = "repository_unfollowed"
	TroubleReadOnly           TroubleKind = "token_read_only"
	TroubleSubscriptionFails  TroubleKind = "subscription_failing"
	TroubleSubscriptionPaused TroubleKind = "subscription_paused"
	TroubleBlockerCycle       TroubleKind = "blocker_cycle"
	TroubleUnwarned           TroubleKind = "unwarned"
	TroubleAnswered           TroubleKind = "answered"
	TroubleBudget             TroubleKind = "budget_uncounted"
	TroubleRedBase            TroubleKind = "red_base"
	TroubleStranded           TroubleKind = "stranded"
	TroubleUnconnected        TroubleKind = "unconnected"
	TroubleHeld               TroubleKind = "held"
	TroubleRetrying           TroubleKind = "retrying"
	TroubleWaiting            TroubleKind = "waiting"
	TroublePaused             TroubleKind = "paused"
)

// row returns the kind's row in the table of problems.
func (k TroubleKind) row() problemkind.Kind { return problemkind.Of(string(k)) }

// Trouble is something that is not all right. It stands for all effects with the same cause.
type Trouble struct {
	Kind     TroubleKind `json:"kind" enum:"no_majority,shard_down,no_replica,secret_sealed,log_not_read,events_not_logged,overdue,postgres_unavailable,postgres_unset,postgres_late,failed,reconcile,needs_input,hook_failing,webhook_refused,payload_omitted,outbox_index_missing,outbox_rejected,board_changes_stuck,card_changes_stuck,postgres_broken,postgres_not_imported,postgres_tenant_unknown,postgres_stuck,postgres_left_out,reference_broken,label_vanished,repository_unfollowed,token_read_only,subscription_failing,subscription_paused,run_limit,blocker_cycle,unwarned,budget_uncounted,red_base,stranded,unconnected,answered,held,always_busy,retrying,waiting,paused"`
	Severity Severity    `json:"severity,omitempty" enum:"critical,warning,info" doc:"critical: triggerd is not doing its work. warning: something failed. info: it waits for a person or a limit, as configured"`
	// ByMember follows the owner of what is broken: see troubleowner.go.
	ByMember bool `json:"by_member,omitempty" doc:"a members' trigger or bot is broken, so the members can fix it"`
	// Tenant is empty if no replica runs, if the launches of all tenants are paused, or if documents of the outbox have none.
	Tenant       string `json:"tenant,omitempty"`
	Bot          string `json:"bot,omitempty"`
	Subscription string `json:"subscription,omitempty"`
	// SubscriptionTitle is no part of an incident's id, so a new title opens no new problem.
	SubscriptionTitle string `json:"subscription_title,omitempty" doc:"the trigger's title, if it has one"`
	Projection        string `json:"projection,omitempty"`
	Hook              string `json:"hook,omitempty"`
	Action            bool   `json:"action,omitempty" doc:"the effects are actions of the subscription"`
	Webhooks          bool   `json:"webhooks,omitempty" doc:"the effects apply webhooks of the hook after a look-up"`
	Socket            bool   `json:"socket,omitempty" doc:"hook_failing: the hook connects to Slack in Socket Mode"`
	Partial           bool   `json:"partial,omitempty" doc:"hook_failing: only a repository or single issues are affected"`
	Triggers          string `json:"triggers,omitempty" doc:"with hook: the triggers whose changes are among the failed writes, separated by commas"`
	Unprotected       bool   `json:"unprotected,omitempty" doc:"subscription_paused: a label in the trigger's labels_none was renamed or deleted"`
	Policy            string `json:"policy,omitempty" doc:"subscription_paused: the trigger was paused with this policy"`
	// BotKind is set if the bot has rejected launches with 403, whose remedy depends on it.
	BotKind trigger.BotKind `json:"bot_kind,omitempty"`
	// Reason is that of failed and held effects.
	Reason trigger.Reason `json:"reason,omitempty"`
	// Cause is the latest error, or who paused it and why.
	Cause   string `json:"cause,omitempty"`
	CauseID string `json:"cause_id,omitempty" doc:"selects exactly these effects in the field causes of a bulk decision"`
	// SharedCauseID is that of the latest effect.
	SharedCauseID string `json:"shared_cause_id,omitempty" doc:"failed: the id of the cause in failures, which is the same in every tenant"`
	OutageID      string `json:"outage_id,omitempty" doc:"in the report of all tenants: the id of the cause in outages that counts these launches"`
	// Status is the HTTP status of the bot's latest answer, if that was the cause.
	Status int `json:"status,omitempty"`
	// Count is the number of effects, or of events that were not read.
	Count int `json:"count" doc:"how many effects, or events that were not read"`
	// AtLeast says that there may be more than Count.
	AtLeast bool       `json:"at_least,omitempty"`
	Since   *time.Time `json:"since,omitempty"`
	Until   *time.Time `json:"until,omitempty" doc:"when a pause ends by itself"`
	Effect  string     `json:"effect,omitempty" doc:"the latest of the effects. always_busy: the one that has waited longest"`
	Card    string     `json:"card,omitempty" doc:"the name of its card"`
	// Repository is set if the launches wait for a worker in it, or for its base branch.
	Repository string `json:"repository,omitempty" doc:"waiting: the repository for which no worker is running. red_base: the one whose base branch fails its check. hook_failing: the one that is affected"`
	// Instance, Dir and Next are set for stranded work.
	Instance string `json:"instance,omitempty" doc:"stranded: the worker that has the worktree"`
	Dir      string `json:"dir,omitempty" doc:"stranded: the worktree's directory"`
	Next     string `json:"next_step,omitempty" doc:"stranded, outbox_index_missing, outbox_rejected, board_changes_stuck, card_changes_stuck, red_base, always_busy, and most kinds that begin with postgres: what to do"`
	Document string `json:"document,omitempty" doc:"outbox_rejected, board_changes_stuck, card_changes_stuck: the _id of one of the documents"`
	Board    string `json:"board,omitempty" doc:"board_changes_stuck, postgres_stuck, postgres_left_out: the board that the change names. reference_broken: the trigger's board, if that was deleted"`
}

// HealthReport says what is not all right.
type HealthReport struct {
	Troubles []Trouble  `json:"troubles" doc:"the worst first; empty if there are no problems"`
	Failures *Failures  `json:"failures,omitempty" doc:"the causes of the failed effects, also of omitted tenants"`
	Outages  *Outages   `json:"outages,omitempty" doc:"in the report of all tenants: why launches wait for a failing receiver, also in omitted tenants"`
	Progress []Progress `json:"progress,omitempty" doc:"bulk work that is under way, which is no problem"`
	Backlogs []Backlog  `json:"backlogs,omitempty" doc:"the queues of bots that are long or late"`
	// Members is absent if no member has a problem.
	Members *MemberProblems `json:"members,omitempty" doc:"in the report of all tenants: counts the troubles with by_member, which come last, and those of omitted tenants"`
	// MoreTenants says that more tenants than were looked at may have troubles.
	MoreTenants    bool `json:"more_tenants,omitempty"`
	OmittedTenants int  `json:"omitted_tenants,omitempty" doc:"how many tenants with unfinished work or a problem were not checked, apart from those of members"`
	OmittedFailing int  `json:"omitted_failing,omitempty" doc:"how many of those have failed or unconfirmed effects, a failing trigger or connection, or a storm"`
	OmittedAtLeast bool `json:"omitted_at_least,omitempty" doc:"there may be more than these numbers"`
}
