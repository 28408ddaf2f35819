package api

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/plan/repair"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// NoteBody has the reason for an action.
type NoteBody struct {
	Note string `json:"note,omitempty" doc:"the reason, in one line of at most 1000 bytes; it is stored"`
}

// note returns the note; b may be nil.
func (b *NoteBody) note() string {
	if b == nil {
		return ""
	}
	return b.Note
}

// registerEffectActions registers what an operator can do to one effect.
func (a *API) registerEffectActions(api *routeTable) {
	for action, summary := range map[trigger.Action]string{
		trigger.ActionReplay:  "Retry a failed effect. The idempotency key is kept, unless the bot's run failed or was lost. A launch that waits for a red base becomes due.",
		trigger.ActionRerun:   "Launch a done or failed effect again, with a new idempotency key and a new body.",
		trigger.ActionDiscard: "Discard an effect that is pending, held, waiting, failed or unconfirmed (reconcile), or stop tracking a running one.",
	} {
		onPost(api, "/v1/tenants/{tenant}/effects/{effect}/"+string(action), func(ctx context.Context, in *struct {
			EffectInput
			Body *NoteBody
		},
		) (*one[EffectDetail], error) {
			return a.decide(ctx, &in.EffectInput, trigger.Decision{Action: action, Note: in.Body.note()})
		}, named(string(action)+"-effect", summary), smallBody)
	}

	onPost(api, "/v1/tenants/{tenant}/effects/{effect}/release", func(ctx context.Context, in *struct {
		EffectInput
		CardRev int64 `query:"card_rev" minimum:"0" doc:"the revision of the card whose text you have read; an outsider's later edit holds the effect again"`
		Body    *NoteBody
	},
	) (*one[EffectDetail], error) {
		return a.decide(ctx, &in.EffectInput, trigger.Decision{Action: trigger.ActionRelease, Note: in.Body.note(), CardRev: in.CardRev})
	}, named("release-effect", "Launch a held effect, even if its trigger is paused, disabled or deleted."), smallBody)

	onPost(api, "/v1/tenants/{tenant}/effects/{effect}/stop", func(ctx context.Context, in *struct {
		EffectInput
		Body *NoteBody
	},
	) (*one[Stopped], error) {
		id, err := a.effectID(ctx, &in.EffectInput)
		if err != nil {
			return nil, a.fail(err)
		}
		row, told, err := a.Runs.Stop(ctx, in.Tenant, id, by(ctx))
		if err != nil {
			return nil, a.fail(err)
		}
		noteChange(ctx, "effect", row.ID, nil, newEffect(row))
		return &one[Stopped]{Stopped{newEffect(visibleRow(ctx, row)), told}}, nil
	}, named("stop-effect", "Ask the bot to stop a run: immediately if it has a stop_url, and in the response to each report."), smallBody)

	onPost(api, "/v1/tenants/{tenant}/effects/{effect}/resolve", func(ctx context.Context, in *struct {
		EffectInput
		Body ResolveBody
	},
	) (*one[EffectDetail], error) {
		d, err := in.Body.decision()
		if err != nil {
			return nil, a.fail(err)
		}
		return a.decide(ctx, &in.EffectInput, d)
	}, named("resolve-effect", "Resolve an unconfirmed launch: confirm that the bot received it, or send it again."), smallBody)
}

// Stopped is an effect whose run was asked to end.
type Stopped struct {
	Effect
	Told bool `json:"told" doc:"the bot was notified now; otherwise it is notified when the run next reports"`
}

// ResolveBody is the decision about an effect in the state reconcile.
type ResolveBody struct {
	As    string `json:"as" enum:"confirmed,send_again"`
	Note  string `json:"note,omitempty"`
	RunID string `json:"run_id,omitempty" doc:"with confirmed: the bot's id of the run"`
	// Both fields are required to send again, because the bot might start twice.
	StartedAt *time.Time `json:"delivery_started_at,omitempty" doc:"required with send_again: the value that the launch shows"`
	Confirm   bool       `json:"confirm,omitempty" doc:"required with send_again: true, to accept that the bot may start twice"`
}

func (b *ResolveBody) decision() (trigger.Decision, error) {
	d := trigger.Decision{Action: trigger.ActionConfirm, Note: b.Note, RunID: b.RunID}
	switch {
	case b.As == "confirmed" && b.StartedAt != nil:
		return d, tracker.Fieldf("body.delivery_started_at", "is only allowed with send_again")
	case b.As == "confirmed" && b.Confirm:
		return d, tracker.Fieldf("body.confirm", "is only allowed with send_again")
	case b.As == "confirmed":
		return d, nil
	case b.RunID != "":
		return d, tracker.Fieldf("body.run_id", "is only allowed with confirmed")
	case b.StartedAt == nil:
		return d, tracker.Fieldf("body.delivery_started_at", "is required to send again: copy the value that the launch shows")
	case !b.Confirm:
		return d, tracker.Fieldf("body.confirm", "must be true to send again, because the bot may start twice")
	}
	d.Action, d.StartedAt = trigger.ActionForce, *b.StartedAt
	return d, nil
}

// refusalFor returns the error of a decision. A member who decides too late reads what has become of the row.
func refusalFor(d *trigger.Decision, row *trigger.Effect, err error) error {
	refused, ok := errors.AsType[*trigger.RefusedError](err)
	if !ok || !d.ByMember || slices.Contains(wording.Offered[row.State], d.Action) {
		return err
	}
	plain := *refused
	plain.Why = "that is not possible, because its state is now “" + wording.Of(new(member.Row(row))).Status.Word + "”"
	return &plain
}

func (a *API) decide(ctx context.Context, in *EffectInput, d trigger.Decision) (*one[EffectDetail], error) {
	id, err := a.effectID(ctx, in)
	if err != nil {
		return nil, a.fail(err)
	}
	d.TenantID, d.EffectID, d.By = in.Tenant, id, by(ctx)
	d.ByMember = isMember(ctx)
	before, err := a.Store.EffectGet(ctx, d.TenantID, d.EffectID)
	if err != nil {
		return nil, a.fail(err)
	}
	row, err := a.Dead.Decide(ctx, d)
	if err != nil {
		return nil, a.fail(inBody(refusalFor(&d, before, err)))
	}
	noteChange(ctx, "effect", row.ID, newEffect(before), newEffect(row))
	out := newEffectDetail(visibleRow(ctx, row))
	if d.Action == trigger.ActionReplay {
		corrected, _ := repair.Corrected(ctx, a.Store, []*trigger.Effect{before}) // the decision is stored
		out.Corrected = corrected[row.ID]
	}
	out.ExceedsBudget, _ = ops.ExceedsBudget(ctx, a.Store, row) // the decision is stored, so the request must not fail
	return &one[EffectDetail]{out}, nil
}
