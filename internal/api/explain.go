package api

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// DryRunInput selects the stored events of a dry run.
type DryRunInput struct {
	Card   string `query:"card" maxLength:"255" doc:"only events of this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"`
	Last   int    `query:"last" minimum:"1" maximum:"1000" default:"50" doc:"the number of events, beginning with the newest; with since the number of cards"`
	Before int64  `query:"before" minimum:"0" maximum:"999999999999" doc:"only events before this number: the field next of the previous page"`
	Since  string `query:"since" maxLength:"20" doc:"check all events within this period, such as 7d, and return one result for each card: the newest event that fires, or else the nearest miss"`
	All    bool   `query:"all" doc:"list up to 10,000 matching cards instead of 50, and with since as many results"`
	Sample bool   `query:"sample" doc:"also evaluate the trigger's expressions for one card"`

	IfDeleted bool `query:"if_deleted" doc:"for a draft: also say what deleting the stored trigger of its name does to unfinished launches"`
	Compare   bool `query:"compare" doc:"for a draft: also say what saving it changes in the plan"`
	CheckOnly bool `query:"check_only" doc:"for a draft: only report its errors and warnings. That reads no event, and waits for no other forecast"`
	Quick     bool `query:"quick" doc:"check at most 1,000 events, and cut the forecast's counts and the comparison early. Each says if it was cut"`

	Zone string `query:"zone" maxLength:"64" doc:"the time zone of the forecast's times, such as Europe/Berlin. The default is UTC"`
}

// quickCountTime is how long a quick dry run counts the changes of cards.
const quickCountTime = 150 * time.Millisecond

func (a *API) dryRun(ctx context.Context, refs *config.References, s *trigger.Subscription, in *DryRunInput) (*one[ops.DryRun], error) {
	since, err := positiveDuration("query.since", in.Since)
	if err != nil {
		return nil, a.fail(err)
	}
	params := ops.DryRunParams{CardID: in.Card, Last: in.Last, BeforeSeq: in.Before, Since: since, All: in.All, Quick: in.Quick}
	if params.Zone, err = cron.Zone(cmp.Or(in.Zone, "UTC")); err != nil {
		return nil, a.fail(tracker.Fieldf("query.zone", "%v", err))
	}
	if in.Quick {
		params.CountTime = quickCountTime
	}
	dry, err := a.explainer.DryRun(ctx, s.TenantID, s, params)
	if err != nil {
		return nil, a.fail(inBody(err))
	}
	if in.Card != "" && in.Before == 0 && len(dry.Verdicts) == 0 {
		// A deleted card still has events in the log.
		if _, err := a.Board.CardGet(ctx, s.TenantID, in.Card); errors.Is(err, tracker.ErrNotFound) {
			return nil, a.fail(tracker.Fieldf("query.card", "card not found"))
		} else if err != nil {
			return nil, a.fail(err)
		}
	}
	if in.Sample {
		if dry.Sample, err = a.explainer.Sample(ctx, s, dry, actor(ctx)); err != nil {
			return nil, a.fail(err)
		}
	}
	if err := a.noteRunLimit(ctx, s, dry); err != nil {
		return nil, a.fail(err)
	}
	dry.Warnings = refs.Warnings(s)
	return &one[ops.DryRun]{*dry}, nil
}

func (a *API) registerExplain(api *routeTable) {
	few := newCallLimit(2, false)
	onPost(api, "/v1/tenants/{tenant}/subscriptions/dry-run", func(ctx context.Context, in *struct {
		TenantInput
		DryRunInput
		Body Subscription
	},
	) (*one[ops.DryRun], error) {
		refs, err := config.ReadReferences(ctx, a.Store, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		draft := &trigger.Subscription{TenantID: in.Tenant, ID: in.Body.Name}
		switch stored, err := a.Store.Subscriptions().Get(ctx, in.Tenant, in.Body.Name); {
		case errors.Is(err, tracker.ErrNotFound):
		case err != nil:
			return nil, a.fail(err)
		case in.Body.Timed(): // an edit keeps the stored trigger's timers
			draft = stored
		case stored.ByMember: // an edit may keep what the members' limits no longer allow
			draft.ByMember = true
			draft.SubscriptionSpec = stored.SubscriptionSpec
		}
		setOwner(ctx, draft, a.Store.Now())
		if err := readMemberLimits(ctx, a, refs, draft); err != nil {
			return nil, a.fail(err)
		}
		found := append(config.Set(refs, &config.Subscriptions, draft, &in.Body.SubscriptionSpec), match.Faults(draft)...)
		if err := refs.Err(); err != nil {
			return nil, a.fail(err)
		}
		if len(found) > 0 {
			return nil, a.refuse(faults(found))
		}
		if in.CheckOnly {
			return &one[ops.DryRun]{ops.DryRun{Verdicts: []ops.DryRunVerdict{}, Notes: []string{}, Warnings: refs.Warnings(draft)}}, nil
		}
		dry, err := a.dryRun(ctx, refs, draft, &in.DryRunInput)
		if err != nil {
			return nil, err
		}
		if err := a.foreseeDraft(ctx, draft, &in.DryRunInput, &dry.Body); err != nil {
			return nil, a.fail(err)
		}
		if in.Compare {
			if dry.Body.Difference, err = a.differenceOfDraft(ctx, draft, in.Quick); err != nil {
				dry.Body.Difference = a.failedDifference(ctx, in.Tenant, err)
			}
		}
		for i := range dry.Body.Verdicts {
			dry.Body.Verdicts[i].SubscriptionID = in.Body.Name // a draft has no id
		}
		return dry, nil
	}, named("dry-run-draft", "Show which stored events a draft of a trigger would match. Changes nothing."), readsOnly, few.apply,
		func(o *huma.Operation) { o.MaxBodyBytes = resourceMaxBytes })

	onPost(api, "/v1/tenants/{tenant}/subscriptions/{name}/dry-run", func(ctx context.Context, in *struct {
		ResourceInput
		DryRunInput
		Body *noBody
	},
	) (*one[ops.DryRun], error) {
		sub, err := a.Store.Subscriptions().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		refs, err := config.ReadReferences(ctx, a.Store, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		return a.dryRun(ctx, refs, sub, &in.DryRunInput)
	}, named("dry-run-subscription", "Show which stored events the trigger matches as it is now. Changes nothing."), readsOnly, smallBody, few.apply)

	onGet(api, "/v1/tenants/{tenant}/cards/{card}/explain", func(ctx context.Context, in *struct {
		CardInput
		Subscription string `query:"subscription" maxLength:"63" pattern:"^[a-z0-9-]*$" doc:"explain only this trigger"`
		After        string `query:"after" maxLength:"63" pattern:"^[a-z0-9-]*$" doc:"only triggers with names after this: the field next of the previous page"`
	},
	) (*one[Page[ops.Explanation]], error) {
		if in.Subscription != "" {
			got, err := a.explainer.Explain(ctx, in.Tenant, in.Card, in.Subscription)
			if err != nil {
				return nil, a.fail(err)
			}
			return &one[Page[ops.Explanation]]{Page[ops.Explanation]{Items: []ops.Explanation{*got}}}, nil
		}
		if _, err := a.Store.Tenants().Get(ctx, "", in.Tenant); err != nil {
			return nil, a.fail(err)
		}
		all, more, err := a.explainer.ExplainAll(ctx, in.Tenant, in.Card, in.After)
		if err != nil {
			return nil, a.fail(err)
		}
		page := Page[ops.Explanation]{Items: append([]ops.Explanation{}, all...)}
		if more {
			page.Next = all[len(all)-1].Subscription
		}
		slices.SortStableFunc(page.Items, ops.NearestFirst)
		return &one[Page[ops.Explanation]]{page}, nil
	}, named("explain-card", "Explain why the card did or did not fire a trigger, or each of the tenant's, up to 100 on a page, nearest first."), few.apply)

	onGet(api, "/v1/tenants/{tenant}/subscriptions/{name}/log", func(ctx context.Context, in *struct {
		ResourceInput
		After    string `query:"after" maxLength:"200" doc:"the field next of the previous page"`
		Limit    int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
		Recent   bool   `query:"recent" doc:"one page of the launches and actions that changed last, without those that never began, such as waiting timers"`
		NoTimers bool   `query:"no_timers" doc:"leave out the timers that wait, or have ended without firing. A page can then be short or empty"`
	},
	) (*one[Page[ops.LogEntry]], error) {
		if in.Recent {
			got, err := a.explainer.RecentLog(ctx, in.Tenant, in.Name, in.Limit)
			if err != nil {
				return nil, a.fail(err)
			}
			return &one[Page[ops.LogEntry]]{Page[ops.LogEntry]{Items: got.Entries}}, nil
		}
		list := "log/" + in.Tenant + "/" + in.Name
		before, err := readSeqCursor(list, in.After)
		if err != nil {
			return nil, a.fail(err)
		}
		read := a.explainer.SubscriptionLog
		if in.NoTimers {
			read = a.explainer.LogWithoutTimers
		}
		got, err := read(ctx, in.Tenant, in.Name, before, in.Limit)
		if err != nil {
			return nil, a.fail(err)
		}
		page := Page[ops.LogEntry]{Items: got.Entries}
		if got.Next > 0 {
			page.Next = newCursor(list, strconv.FormatInt(got.Next, 10))
		}
		return &one[Page[ops.LogEntry]]{page}, nil
	}, named("log-subscription", "List what the trigger did for each event, newest first."))
}
