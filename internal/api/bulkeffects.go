package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// bulkBudget is how long one call works on a bulk decision. It is shorter than the usual
// timeouts of proxies.
const bulkBudget = 10 * time.Second

// Bulk is a bulk decision as the API shows it.
type Bulk struct {
	ID     string               `json:"id"`
	Action trigger.Action       `json:"action"`
	Filter trigger.EffectFilter `json:"filter"`
	Only   trigger.Selection    `json:"only,omitempty,omitzero"`
	By     string               `json:"by"`
	Note   string               `json:"note,omitempty"`
	Count  int                  `json:"count" doc:"the number of effects"`
	More   bool                 `json:"more,omitempty" doc:"more effects matched than one bulk decision may have: prepare another one afterwards"`
	Digest string               `json:"digest" doc:"a hash of the effects and their versions; run requires it"`
	Sample []string             `json:"sample" doc:"the first ids"`
	Last   string               `json:"last,omitempty" doc:"the last id"`
	Cards  []trigger.BulkCard   `json:"cards,omitempty" doc:"the card of each effect in sample"`
	// LeftOut effects are not among Count.
	LeftOut       int                   `json:"left_out,omitempty" doc:"with matching or causes: how many effects were excluded"`
	LeftOutSample []trigger.BulkLeftOut `json:"left_out_sample,omitempty" doc:"the first of these"`
	PerMinute     int                   `json:"per_minute,omitempty"`
	ExceedsBudget int                   `json:"exceeds_budget,omitempty" doc:"how many launches start although their bot has reached its daily budget"`
	Tenants       int                   `json:"tenants,omitempty" doc:"in a decision about all tenants: how many of them have these effects"`
	Corrected     int                   `json:"corrected,omitempty" doc:"with replay: how many effects would send a rejected body again, although their template or args have changed"`
	// Done is the sum of Applied and Refused.
	Done      int       `json:"done"`
	Applied   int       `json:"applied"`
	Held      int       `json:"held,omitempty" doc:"how many of the applied effects were held instead of queued"`
	Refused   int       `json:"refused" doc:"effects that had changed since the decision was prepared"`
	Stopped   bool      `json:"stopped"`
	Finished  bool      `json:"finished"`
	CreatedAt time.Time `json:"created_at"`
}

// newBulk returns a bulk decision as the API shows it.
func newBulk(b *trigger.Bulk) Bulk {
	return Bulk{
		ID: b.ID, Action: b.Action, Filter: b.Filter, Only: b.Only, By: b.By, Note: b.Note, Count: b.Count, More: b.More, Digest: b.Digest,
		Sample: append([]string{}, b.Sample...), Cards: b.Cards, Last: b.Last, ExceedsBudget: b.ExceedsBudget, Tenants: b.Tenants, Corrected: b.Corrected, Held: b.Held,
		LeftOut: b.LeftOut, LeftOutSample: b.LeftOutSample, PerMinute: b.PerMinute, Done: b.Next, Applied: b.Applied, Refused: b.Refused, Stopped: b.Stopped, Finished: b.Finished(), CreatedAt: b.CreatedAt,
	}
}

// auditedBulk is newBulk for the audit log. The fleet's log outlives a tenant, so it gets no titles of cards.
func auditedBulk(b *trigger.Bulk) Bulk {
	out := newBulk(b)
	if b.TenantID == "" {
		out.Cards = nil
		out.LeftOutSample = nil
	}
	return out
}

// BulkBody describes a bulk decision to prepare.
type BulkBody struct {
	Action string     `json:"action" enum:"replay,rerun,discard,release"`
	Filter BulkFilter `json:"filter"`
	// IDs, Causes and Text are a trigger.Selection.
	IDs       []string `json:"ids,omitempty" maxItems:"200" maxLength:"256" doc:"only effects with one of these ids or idempotency keys, or one of the causes"`
	Causes    []string `json:"causes,omitempty" maxItems:"100" maxLength:"16" doc:"only effects that wait for one of these causes (get-causes, get-failures). A replay then excludes failures that a later run has made good, and finished cards"`
	Except    []string `json:"except,omitempty" maxItems:"200" maxLength:"256" doc:"exclude the effects with these ids"`
	Text      string   `json:"text,omitempty" maxLength:"200" doc:"only effects with this text in the card's name or title, or in the error"`
	Matching  bool     `json:"matching,omitempty" doc:"with replay and rerun: exclude effects that would not be launched if their event happened now, because their card or trigger has changed; also failures that a later run has made good, and finished cards"`
	PerMinute int      `json:"per_minute,omitempty" minimum:"1" maximum:"1000" doc:"how many launches may start per minute; by default there is no limit except the bot's max_running"`
	Note      string   `json:"note,omitempty"`
	Corrected bool     `json:"corrected,omitempty" doc:"with rerun: only rejected launches whose template or args have changed since. Excludes failures that a later run has made good, and finished cards"`
}

// BulkFilter selects effects. Its fields are the parameters of list-effects.
type BulkFilter struct {
	State        string `json:"state" enum:"pending,running,failed,done,reconcile,held,waiting"`
	Subscription string `json:"subscription,omitempty" maxLength:"120" pattern:"^[a-z0-9~-]*$"`
	Bot          string `json:"bot,omitempty" maxLength:"120" pattern:"^[a-z0-9~-]*$"`
	Reason       string `json:"reason,omitempty" enum:"not_due,blocked,order,unconnected,unwarned,answered,issue_open,card_changes,restore_paused,exhausted,permanent,lease_exhausted,poison,run_failed,run_lost,paused,storm,disabled,deleted,changed,bot_deleted,no_body,approval,card_limit,rounds,outsider,outsider_edit,not_planned"`
	OlderThan    string `json:"older_than,omitempty" maxLength:"20"`
	NewerThan    string `json:"newer_than,omitempty" maxLength:"20"`
}

// BulkInput is the bulk decision in a path.
type BulkInput struct {
	TenantInput
	Bulk string `path:"bulk" maxLength:"64" pattern:"^[A-Za-z0-9-]+$"`
}

func (a *API) registerBulk(api *routeTable) {
	few := newCallLimit(4, false)
	onPost(api, "/v1/tenants/{tenant}/effects/bulk", func(ctx context.Context, in *struct {
		TenantInput
		Body BulkBody
	},
	) (*made[Bulk], error) {
		return a.prepareBulk(ctx, in.Tenant, &in.Body)
	}, named("prepare-bulk", "Prepare a bulk decision: list the effects that match a filter. The effects don't change."), smallBody, creates, few.apply)

	onPost(api, "/v1/tenants/{tenant}/effects/bulk/dry-run", func(ctx context.Context, in *struct {
		TenantInput
		Body BulkBody
	},
	) (*one[Bulk], error) {
		return a.dryRunBulk(ctx, in.Tenant, &in.Body)
	}, named("dry-run-bulk", "Show what prepare-bulk would list, and which effects it would exclude. Stores nothing."), smallBody, readsOnly, few.apply)

	onGet(api, "/v1/tenants/{tenant}/effects/bulk/{bulk}", func(ctx context.Context, in *struct{ BulkInput }) (*one[Bulk], error) {
		return a.bulk(a.Dead.BulkGet(ctx, in.Tenant, in.Bulk))
	}, named("get-bulk", "Get a bulk decision and its progress."))

	onPost(api, "/v1/tenants/{tenant}/effects/bulk/{bulk}/run", func(ctx context.Context, in *struct {
		BulkInput
		Body bulkRunBody
	},
	) (*one[Bulk], error) {
		return a.bulkChanged(ctx, in.BulkInput, func() (*trigger.Bulk, error) {
			return a.Dead.BulkRun(ctx, in.Tenant, in.Bulk, in.Body.Digest, bulkTime(in.Body.Seconds))
		})
	}, named("run-bulk", "Apply a bulk decision for up to 10 seconds. Repeat the call until the decision is finished or stopped."), smallBody)

	onPost(api, "/v1/tenants/{tenant}/effects/bulk/{bulk}/stop", func(ctx context.Context, in *struct{ BulkInput }) (*one[Bulk], error) {
		return a.bulkChanged(ctx, in.BulkInput, func() (*trigger.Bulk, error) { return a.Dead.BulkStop(ctx, in.Tenant, in.Bulk) })
	}, named("stop-bulk", "Stop a bulk decision permanently. Effects that it has changed stay changed."), smallBody)
}

// bulkRunBody is an alias, so that each operation names its schema.
type bulkRunBody = struct {
	Digest  string `json:"digest" maxLength:"64" doc:"the digest of the bulk decision"`
	Seconds int    `json:"seconds,omitempty" minimum:"1" maximum:"10" doc:"how many seconds the call may run, by default 10; a lower value reports progress more often"`
}

// bulkTime returns how long a call may work on a bulk decision.
func bulkTime(seconds int) time.Duration {
	return cmp.Or(time.Duration(seconds)*time.Second, bulkBudget)
}

func (a *API) prepareBulk(ctx context.Context, tenantID string, body *BulkBody) (*made[Bulk], error) {
	id, again := newID(ctx)
	if again {
		if b, err := a.Dead.BulkGet(ctx, tenantID, id); !errors.Is(err, tracker.ErrNotFound) {
			return a.bulkMade(b, err)
		}
	}
	p, err := a.bulkParams(ctx, tenantID, body)
	if err != nil {
		return nil, a.fail(err)
	}
	p.ID = id
	b, err := a.Dead.BulkPrepare(ctx, p)
	if errors.Is(err, tracker.ErrConflict) { // a call with the same key made it meanwhile
		b, err = a.Dead.BulkGet(ctx, tenantID, id)
	}
	if err == nil {
		noteChange(ctx, "bulk", b.ID, nil, auditedBulk(b))
	}
	return a.bulkMade(b, bulkError(err))
}

func (a *API) dryRunBulk(ctx context.Context, tenantID string, body *BulkBody) (*one[Bulk], error) {
	p, err := a.bulkParams(ctx, tenantID, body)
	if err != nil {
		return nil, a.fail(err)
	}
	b, err := a.Dead.BulkDryRun(ctx, p)
	return a.bulk(b, bulkError(err))
}

// bulkParams describes a decision about one tenant or, if tenantID is empty, about all.
func (a *API) bulkParams(ctx context.Context, tenantID string, body *BulkBody) (p ops.BulkParams, err error) {
	f := FilterInput(body.Filter)
	filter, err := a.effectFilter(ctx, tenantID, &f, "body.filter")
	if err != nil {
		return p, err
	}
	filter.ByMember = isMember(ctx)
	if err := cmp.Or(checkEffectIDs("body.ids", tenantID, body.IDs), checkEffectIDs("body.except", tenantID, body.Except)); err != nil {
		return p, err
	}
	return ops.BulkParams{
		TenantID: tenantID, Action: trigger.Action(body.Action), Filter: filter, Only: trigger.Selection{IDs: body.IDs, Causes: body.Causes, Text: body.Text, Corrected: body.Corrected},
		Except: body.Except, Matching: body.Matching, PerMinute: body.PerMinute, By: by(ctx), Note: body.Note, AllTenants: tenantID == "",
	}, nil
}

// checkEffectIDs checks the form of a field's ids. Without a tenant, they may be those of any tenant.
func checkEffectIDs(field, tenantID string, ids []string) error {
	for i, id := range ids {
		ofOther := tenantID != "" && !strings.HasPrefix(id, tenantID+"/")
		if !effectKeyForm.MatchString(id) || ofOther {
			return tracker.Fieldf(fmt.Sprintf("%s[%d]", field, i), "must be the id of one of the tenant's launches, as list-effects returns it")
		}
	}
	return nil
}

// bulkError names the field of the body that an error is about.
func bulkError(err error) error {
	if field, ok := errors.AsType[*tracker.FieldError](err); ok && field.Field == "state" {
		err = &tracker.FieldError{Field: "filter.state", Want: field.Want}
	}
	return inBody(err)
}

func (a *API) bulk(b *trigger.Bulk, err error) (*one[Bulk], error) {
	if err != nil {
		return nil, a.fail(err)
	}
	return &one[Bulk]{newBulk(b)}, nil
}

func (a *API) bulkMade(b *trigger.Bulk, err error) (*made[Bulk], error) {
	if err != nil {
		return nil, a.fail(err)
	}
	scope := "/v1"
	if b.TenantID != "" {
		scope += "/tenants/" + b.TenantID
	}
	return &made[Bulk]{Status: http.StatusCreated, Location: scope + "/effects/bulk/" + b.ID, Body: newBulk(b)}, nil
}

// bulkChanged runs a step of a bulk decision and records its progress in the audit log.
// Each changed row has the decision in its own history.
func (a *API) bulkChanged(ctx context.Context, in BulkInput, step func() (*trigger.Bulk, error)) (*one[Bulk], error) {
	before, err := a.Dead.BulkGet(ctx, in.Tenant, in.Bulk)
	if err != nil {
		return nil, a.fail(err)
	}
	b, err := step()
	if err == nil {
		noteChange(ctx, "bulk", b.ID, auditedBulk(before), auditedBulk(b))
	}
	return a.bulk(b, err)
}
