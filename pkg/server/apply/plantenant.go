package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tenantPlan plans one tenant.
type tenantPlan struct {
	*plan
	spec *Tenant
	path string
	// refs has what there will be to refer to: of the file, or of the store alone.
	refs *config.References
	// removed has the columns that the file removes.
	removed []config.ColumnRef
	// last are the steps that remove columns, or update queued launches. They follow those of all resources.
	last []step
	// botChanges get their warnings last, because those depend on the rest of the plan.
	botChanges []*Change
	policy     policyPlan
}

func (t *tenantPlan) planAll(ctx context.Context) error {
	stored, err := t.Store.Tenants().Get(ctx, "", t.spec.ID)
	mayCreate := t.Tenant == "" && errors.Is(err, tracker.ErrNotFound)
	if err != nil && !mayCreate {
		return err
	}
	if err != nil {
		stored = nil
	}
	hasSettings := t.spec.Name != "" || t.spec.PerDay != nil || t.spec.MemberLimits != nil
	if stored != nil && !hasSettings {
		t.keepTenant(stored)
	} else {
		t.planTenant(stored)
	}
	if t.refs, err = config.ReadReferences(ctx, t.Store, t.spec.ID); err != nil {
		return err
	}
	// Each projection is checked against those before it, and those that only the store has.
	t.refs.Projections = slices.DeleteFunc(t.refs.Projections, func(p trigger.Projection) bool {
		return slices.ContainsFunc(t.spec.Projections, func(s Projection) bool { return s.Name == p.Name() })
	})
	items := t.spec.items(t.path)
	err = errors.Join(
		planKind(ctx, t, &config.Boards, items), planKind(ctx, t, &config.Bots, items), planKind(ctx, t, &config.Hooks, items),
		planKind(ctx, t, &config.Subscriptions, items), planKind(ctx, t, &config.Projections, items),
	)
	if err == nil {
		err = t.endPolicy(ctx)
	}
	if err == nil {
		err = t.reviewTriggers(ctx)
	}
	for _, c := range t.botChanges {
		c.Warnings = append(c.Warnings, lint.BotWarnings(&t.refs.Bots[c.Name].BotSpec)...)
	}
	t.steps = append(t.steps, t.last...)
	return cmp.Or(err, t.refs.Err())
}

const beingDeleted = "the tenant is being deleted: apply again when it is gone"

// keepTenant lists a tenant whose settings the file does not give as unchanged, so that the result shows
// where the lists went.
func (t *tenantPlan) keepTenant(stored *trigger.Tenant) {
	if !stored.DeletingAt.IsZero() {
		t.errorf(t.idPath(), beingDeleted)
	}
	note(t.change("tenant", stored.ID, stored.ID, false, nil), stored, stored)
}

// idPath returns the path of the tenant's id; "" for top-level lists, which have none.
func (t *tenantPlan) idPath() string {
	if t.file.IsTopLevel() {
		return ""
	}
	return t.path + ".id"
}

func (t *tenantPlan) planTenant(was *trigger.Tenant) {
	next := trigger.Tenant{ID: t.spec.ID}
	var details []string
	if was != nil {
		next = *was
		if !next.DeletingAt.IsZero() {
			t.errorf(t.path+".id", beingDeleted)
		}
	}
	name := cmp.Or(display.TenantName(t.spec.Name), next.Name, t.spec.ID)
	perDay := *cmp.Or(t.spec.PerDay, &next.LaunchesPerDay)
	if was != nil && was.Name != name {
		details = []string{fmt.Sprintf("name: %s → %s", show(was.Name), show(name))}
		if t.Tenant != "" {
			t.errorf(t.path+".name", "only an admin who applies a file for all tenants can rename a tenant: use its current name")
		}
	}
	if was != nil && was.LaunchesPerDay != perDay {
		details = append(details, fmt.Sprintf("launches_per_day: %d → %d", was.LaunchesPerDay, perDay))
		if t.Tenant != "" {
			t.errorf(t.path+".launches_per_day", "only an admin who applies a file for all tenants can change it: use the tenant's current value")
		}
	}
	details = append(details, t.planMemberLimits(&next)...)
	next.Name, next.LaunchesPerDay, next.Revision, next.UpdatedAt = name, perDay, next.Revision+1, t.now
	c := t.change("tenant", t.spec.ID, t.spec.ID, was == nil, details)
	c.Warnings = t.oddLimitWarnings()
	note(c, was, &next)
	t.save(c, func(ctx context.Context) error { return t.Store.Tenants().Save(ctx, &next) })
}

// planKind plans the resources of one kind.
func planKind[T any](ctx context.Context, t *tenantPlan, k *config.Kind[T], all []item) error {
	items := slices.DeleteFunc(slices.Clone(all), func(it item) bool { return it.kind != k.Name })
	stored, err := k.Table(t.Store).List(ctx, t.spec.ID)
	if err != nil {
		return err
	}
	subs, ofTriggers := any(stored).([]trigger.Subscription)
	if ofTriggers {
		t.beginPolicy(subs, items)
		t.warnOfSharedBots(subs)
	}
	old := config.ByName(stored)
	for i := range stored {
		v, name := &stored[i], tracker.NameOf(trigger.KeyOf(&stored[i]).ID)
		isDisabled := k.Switch != nil && *k.Switch(v).Disabled
		if isDisabled || slices.ContainsFunc(items, func(it item) bool { return it.name == name }) {
			continue // it needs no column, or the file says which
		}
		if ofTriggers && t.policy.drops(trigger.KeyOf(v).ID) {
			continue
		}
		if member.Owns(v) { // it is marked instead
			continue
		}
		for _, ref := range config.ColumnRefs(v) {
			if i := slices.IndexFunc(t.removed, func(r config.ColumnRef) bool { return r.BoardID == ref.BoardID && r.Column == ref.Column }); i >= 0 {
				t.errorf(t.removed[i].Field, "the column %s can't be removed: the %s %s still refers to it", show(ref.Column), wording.Kind(k.Name), name)
				t.removed = slices.Delete(t.removed, i, i+1)
			}
		}
	}
	kept, err := withoutPruned(ctx, t, stored)
	if err != nil {
		return err
	}
	created := k.New(t.spec.ID, "")
	room := k.Max - len(k.SharingRoom(stored, created))
	total := k.SizeOf(k.SharingRoom(kept, created)...)
	takeRoom := func(path string) {
		if room--; room == -1 {
			t.errorf(path, "at most %d %ss are allowed in a tenant, including existing ones that are not in the file", k.Max, wording.Kind(k.Name))
		}
	}
	for _, it := range items {
		path := it.path
		was, next := old[it.name], k.New(t.spec.ID, tracker.NewID(it.name, uuid.NewString()))
		if board, ok := any(was).(*tracker.Board); ok && board.IsDeclared() {
			t.keepDeclared(board, it.spec.(*tracker.BoardSpec))
			continue
		}
		if was != nil {
			*next = *was
		} else {
			takeRoom(path)
		}
		if t.checked.expressions > compiledMaxBytes && k.Name == config.Subscriptions.Name {
			continue // the file is rejected, and Set would parse more expressions
		}
		takesOver := was != nil && takeOver(t, k, next, it)
		bot, _ := it.spec.(*trigger.BotSpec)
		faults, marks := config.SetFromFile(t.refs, k, next, it.spec)
		t.refuse(path, slices.DeleteFunc(faults, func(fault tracker.FieldError) bool { return t.file.excuses(bot, &fault) }))
		var details []string
		warnings := markWarnings(marks)
		if board, ok := any(next).(*tracker.Board); ok {
			if warnings, err = t.fitToHooks(ctx, any(was).(*tracker.Board), board); err != nil {
				return err
			}
		}
		if was != nil {
			details = diff(k, was, next)
		}
		counted := was
		if takesOver { // it leaves the members' room
			details = append(details, takenOver[k.Name])
			takeRoom(path)
			counted = nil
		}
		t.refuse(path, k.Grow(&total, counted, next))
		if k.Compile != nil && (was == nil || len(details) > 0) {
			t.refuse(path, compile(t.checked, path, k, next))
		}
		var ofToken []string
		if k.Token != nil { // first, because a token can make the secret optional
			ofToken = t.planSecret(path, it.token, k.Token(cmp.Or(was, new(T)), next), was == nil)
		}
		if k.Secret != nil {
			secret := k.Secret(next)
			if takesOver {
				secret.Needed = "is required, because the file takes this bot over from the members"
			}
			details = slices.Concat(details, t.planSecret(path, it.secret, secret, was == nil), ofToken)
		}
		sub, _ := any(next).(*trigger.Subscription)
		if ofTriggers && t.isRelisted(sub) {
			details = append(details, "restored after an interrupted apply")
		}
		c := t.change(k.Name, it.name, trigger.KeyOf(next).ID, was == nil, details)
		if ofTriggers {
			t.planStatus(path, c, any(was).(*trigger.Subscription), sub)
		}
		k.Edited(next, t.now)
		c.Warnings = warnings
		if hook, ok := any(next).(*trigger.Hook); ok {
			c.Socket = hook.IsSocket()
		}
		note(c, was, next)
		write := next
		switch v := any(next).(type) {
		case *tracker.Board:
			t.refs.Boards[it.name] = v
			if was != nil {
				first, err := t.planColumns(ctx, path, c, any(was).(*tracker.Board), v)
				if err != nil {
					return err
				}
				write = any(first).(*T)
			}
		case *trigger.Bot:
			t.refs.Bots[it.name] = v
			if was != nil {
				c.Warnings = removedLimits(any(was).(*trigger.Bot), v)
			}
			t.botChanges = append(t.botChanges, c)
		case *trigger.Subscription:
			if was == nil {
				t.refuseTwin(path, v)
			}
			t.planTimer(c, any(was).(*trigger.Subscription), v)
			if c.Action != Unchanged {
				c.Next = v.On.Next(t.now, config.NextTimes)
			}
			switch {
			case len(t.errs) > 0:
			case c.Action == Unchanged:
				c.Warnings = append(c.Warnings, t.refs.WarningsOfUnchanged(v)...)
			default:
				c.Warnings = append(c.Warnings, t.refs.Warnings(v)...)
			}
			t.planRepair(ctx, c, any(was).(*trigger.Subscription), v)
			t.refs.Planned = append(t.refs.Planned, *v)
		case *trigger.Hook:
			t.refs.PlannedHooks = append(t.refs.PlannedHooks, *v)
			if was != nil {
				c.Warnings = append(c.Warnings, lint.ServerWarnings(any(was).(*trigger.Hook), v)...)
			}
			if err := errors.Join(t.checkConnectable(ctx, path, any(was).(*trigger.Hook), v), t.planTerminals(ctx, v)); err != nil {
				return err
			}
		case *trigger.Projection:
			t.refs.Projections = append(t.refs.Projections, *v)
		}
		enabling := k.Switch != nil && !*k.Switch(next).Disabled && (was == nil || *k.Switch(was).Disabled)
		t.save(c, func(ctx context.Context) error {
			if s, isTrigger := any(next).(*trigger.Subscription); isTrigger && enabling {
				if err := t.excludeWaiting(ctx, s); err != nil {
					return err
				}
			}
			if enabling {
				if err := t.enable(ctx, k.Switch(next), c); err != nil {
					return err
				}
			}
			return k.Table(t.Store).Save(ctx, write)
		})
	}
	return nil
}

// checkConnectable reports a connection whose board has keyed cards as an error in the file.
func (t *tenantPlan) checkConnectable(ctx context.Context, path string, was, next *trigger.Hook) error {
	err := config.BoardWriter{Store: t.Store}.CheckConnectable(ctx, was, next)
	if fault, ok := errors.AsType[*tracker.FieldError](err); ok {
		t.refuse(path, []tracker.FieldError{*fault})
		return nil
	}
	return err
}

// enable lets a subscription or a projection look at events from now on (T7, new
// triggers).
func (t *tenantPlan) enable(ctx context.Context, s *config.Switch, c *Change) error {
	if err := s.Enable(ctx, t.Store, t.spec.ID); err != nil {
		return err
	}
	c.Details = append(c.Details, "active from now on")
	return nil
}

// planColumns plans the removal of a board's columns as the last steps, when nothing that is
// stored refers to them any more. It returns the board to write first, with these columns.
func (t *tenantPlan) planColumns(ctx context.Context, path string, c *Change, was, next *tracker.Board) (*tracker.Board, error) {
	removed := config.RemovedColumns(was, next)
	if len(removed) == 0 {
		return next, nil
	}
	boards := config.BoardWriter{Store: t.Store}
	for _, col := range removed {
		t.removed = append(t.removed, config.ColumnRef{Field: path + ".columns", BoardID: next.ID, Column: col.ID})
		err := boards.CheckEmpty(ctx, was, col.ID)
		if refused, ok := errors.AsType[*trigger.RefusedError](err); ok {
			t.errorf(path+".columns", "%s", refused.Why)
		} else if err != nil {
			return nil, err
		}
	}
	first, last := *next, *next
	first.Columns = slices.Concat(next.Columns, removed)
	last.Revision++
	// A rejection is a conflict, so the next plan reports it as an error in the file.
	t.last = append(t.last, step{c, func(ctx context.Context) error { return boards.Save(ctx, &first, &last) }})
	return &first, nil
}

// change notes what becomes of a resource: created when it has no old one, updated
// when there are details.
func (t *tenantPlan) change(kind, name, id string, isNew bool, details []string) *Change {
	c := &Change{Tenant: t.spec.ID, Kind: kind, Name: name, ID: id, Action: Unchanged, Details: details}
	switch {
	case isNew:
		c.Action, c.Details = Created, nil
		if t.DryRun && kind != "tenant" {
			c.ID = "" // made when it is created
		}
	case len(details) > 0:
		c.Action = Updated
	}
	t.changes = append(t.changes, c)
	return c
}

// note keeps what was stored, and what will be.
func note[T any](c *Change, was, next *T) {
	if c.After = next; was != nil {
		c.Before = was
	}
}

// save plans the write of a resource, if anything in it changed.
func (t *tenantPlan) save(c *Change, write func(ctx context.Context) error) {
	if c.Action != Unchanged {
		t.steps = append(t.steps, step{c, func(ctx context.Context) error {
			if err := write(ctx); err != nil {
				return fmt.Errorf("save %s %s/%s: %w", c.Kind, c.Tenant, c.Name, err)
			}
			return nil
		}})
	}
}

// refuse adds errors in the fields of the resource at the path.
func (t *tenantPlan) refuse(path string, found []tracker.FieldError) {
	for _, f := range found {
		if strings.Contains(f.Field, ",") { // "on, if": not one field's fault
			t.errorf(path, "%s", f.Error())
		} else {
			t.errorf(path+"."+f.Field, "%s", f.Want)
		}
	}
}
