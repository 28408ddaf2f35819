// Package config says what the resources of a tenant must be, whoever saves them: the API or
// a triggers.yaml.
package config

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Named has the name of a resource.
type Named struct {
	Name string `json:"name" pattern:"^[a-z0-9][a-z0-9-]{0,62}$" doc:"the identity: unique among the tenant's resources of its kind, and it never changes"`
}

// Kind is a kind of resource. T is the stored type.
type Kind[T any] struct {
	Name string // "bot"
	Path string // "bots", as the API's paths and the file have it
	Max  int    // per room of a tenant
	// Room returns the room that a resource counts toward. Nil if the kind has only the tenant's.
	Room func(v *T) Room

	Table func(trigger.Tables) trigger.Table[T]
	New   func(tenantID, id string) *T
	// Spec returns a pointer to the spec.
	Spec func(v *T) any
	// Check returns what is wrong with v, given its earlier version. It removes a bot's secret or
	// a hook's token if the edit would send it elsewhere.
	Check func(refs *References, was, v *T) []tracker.FieldError
	// Compile returns what is wrong with the expressions of a subscription or a bot, which takes
	// time, and Expressions how much there is to compile. Nil for other kinds.
	Compile     func(v *T) []tracker.FieldError
	Expressions func(v *T) int
	// Edited sets the next revision.
	Edited func(v *T, now time.Time)
	// Secret returns the secret of a bot or a hook. Nil for other kinds.
	Secret func(v *T) *Secret
	// Token returns what a hook signs in with at GitHub, given its earlier version. Nil for other
	// kinds.
	Token func(was, v *T) *Secret
	// Switch returns what enables a subscription or a projection. Nil for other kinds.
	Switch func(v *T) *Switch
}

// ExpressionFields are the fields that have expressions.
const ExpressionFields = "when, args, body, answer"

// specsMaxBytes limits the specs of all resources of one kind in a tenant, as JSON. Many calls read all
// of them.
const specsMaxBytes = 2 << 20

// Room is a group of a tenant's resources of one kind. Each room has the kind's limits on number and size for itself.
type Room int

const (
	// roomOfTenant has the resources that a file can create.
	roomOfTenant Room = iota
	// roomOfDeclared has the declared boards. Only board changes write them, under their own limits.
	roomOfDeclared
	// roomOfMembers has the members' triggers or bots, so that members can't make a file fail.
	roomOfMembers
)

// SharingRoom returns those of all that count toward the same limits as v.
func (k *Kind[T]) SharingRoom(all []T, v *T) []T {
	if k.Room == nil {
		return all
	}
	room := k.Room(v)
	return slices.DeleteFunc(slices.Clone(all), func(other T) bool { return k.Room(&other) != room })
}

// Size is what resources count towards their tenant's limits, in bytes.
type Size struct{ specs, expressions int }

// SizeOf returns the size of the resources together.
func (k *Kind[T]) SizeOf(all ...T) (s Size) {
	for _, v := range all {
		if k.Switch != nil {
			*k.Switch(&v).Disabled = false // a tenant without room can still disable it
		}
		text, _ := json.Marshal(k.Spec(&v)) // specs come from JSON
		s.specs += len(text)
		if k.Expressions != nil {
			s.expressions += k.Expressions(&v)
		}
	}
	return s
}

// Exceeds reports whether s is larger than o in any respect.
func (s Size) Exceeds(o Size) bool { return s.specs > o.specs || s.expressions > o.expressions }

// Grow adds an edit to the size of a tenant's resources, and returns an error if they get too large. was
// is nil if next is new. An edit that needs no more than before is always accepted.
func (k *Kind[T]) Grow(total *Size, was, next *T) []tracker.FieldError {
	before, after := Size{}, k.SizeOf(*next)
	if was != nil {
		before = k.SizeOf(*was)
	}
	total.specs += after.specs - before.specs
	total.expressions += after.expressions - before.expressions
	switch {
	case after.expressions > before.expressions && total.expressions > match.ExpressionsOfTenantMax:
		return []tracker.FieldError{{Field: ExpressionFields, Want: fmt.Sprintf(
			"the expressions of all %ss total more than %d bytes: shorten some, or delete disabled ones", wording.Kind(k.Name), match.ExpressionsOfTenantMax)}}
	case after.specs > before.specs && total.specs > specsMaxBytes:
		return []tracker.FieldError{{Field: k.Path, Want: fmt.Sprintf(
			"all %ss of the tenant total more than %d MiB: shorten or delete some", wording.Kind(k.Name), specsMaxBytes>>20)}}
	}
	return nil
}

// Switch enables a subscription or a projection.
type Switch struct {
	Disabled *bool
	// ActiveFromSeq is the tenant's seq just before it was enabled.
	ActiveFromSeq *int64
}

// Heads is what Enable needs of a trigger.Store.
type Heads interface {
	HeadLift(ctx context.Context, tenantID string) (trigger.Lifted, error)
}

// Enable sets the seq from which on something that is enabled now looks at events (T7, new
// triggers): the tenant's seq, lifted, since no relay may have done so yet (T4, restored heads).
// Call it after the disabled version was read, and before the write that enables it. That
// write is conditional on the revision read, so that no other call enabled it in between.
func (s *Switch) Enable(ctx context.Context, heads Heads, tenantID string) error {
	lifted, err := heads.HeadLift(ctx, tenantID)
	if err != nil {
		return fmt.Errorf("read the log's highest seq: %w", err)
	}
	*s.Disabled, *s.ActiveFromSeq = false, lifted.To
	return nil
}

// The kinds.
var (
	Boards = Kind[tracker.Board]{
		Name: "board", Path: "boards", Max: tracker.BoardsMax, Table: trigger.Tables.Boards,
		New:    func(tenantID, id string) *tracker.Board { return &tracker.Board{TenantID: tenantID, ID: id} },
		Spec:   func(b *tracker.Board) any { return &b.BoardSpec },
		Check:  checkBoard,
		Edited: func(b *tracker.Board, now time.Time) { b.Revision, b.UpdatedAt = b.Revision+1, now },
		Room: func(b *tracker.Board) Room {
			if b.IsDeclared() {
				return roomOfDeclared
			}
			return roomOfTenant
		},
	}
	Bots = Kind[trigger.Bot]{
		Name: "bot", Path: "bots", Max: 100, Table: trigger.Tables.Bots, Room: roomOf[trigger.Bot],
		New:  func(tenantID, id string) *trigger.Bot { return &trigger.Bot{TenantID: tenantID, ID: id} },
		Spec: func(b *trigger.Bot) any { return &b.BotSpec },
		Check: func(refs *References, was, b *trigger.Bot) []tracker.FieldError {
			b.SetOfMembers(was.OfMembers())
			if found := refs.checkMemberBot(was, b); found != nil {
				return found
			}
			if errs := keepURLs(&was.BotSpec, &b.BotSpec); errs != nil {
				return faults(errs...)
			}
			b.ToStored()
			if !botcheck.KeepsSecret(&was.BotSpec, &b.BotSpec) {
				b.Secret, b.NextSecret, b.RotatingSince = "", "", time.Time{}
			}
			found := checkInputs(&b.BotSpec)
			return append(found, faults(append(botcheck.CheckEdit(was, &b.BotSpec), checkColumnName(&b.BotSpec), refs.checkFeedsBot(b))...)...)
		},
		Edited:  func(b *trigger.Bot, now time.Time) { b.Revision, b.UpdatedAt = b.Revision+1, now },
		Compile: match.BotFaults, Expressions: match.BotExpressionBytes,
		Secret: botSecret,
	}
	Hooks = Kind[trigger.Hook]{
		Name: "hook", Path: "hooks", Max: 100, Table: trigger.Tables.Hooks,
		New:  func(tenantID, id string) *trigger.Hook { return &trigger.Hook{TenantID: tenantID, ID: id} },
		Spec: func(h *trigger.Hook) any { return &h.HookSpec },
		Check: func(refs *References, was, h *trigger.Hook) []tracker.FieldError {
			elsewhere := was.Server != h.Server || was.Title() != h.Title()
			if elsewhere || was.Auth != h.Auth || was.AppID != h.AppID || Widens(&was.HookSpec, &h.HookSpec) {
				h.Token = ""
				h.Credential = ""
			}
			// The new server gets to know the secret when its webhook is made. Slack's secret is never sent.
			staysSlack := was.Auth == trigger.AuthSlack && h.Auth == trigger.AuthSlack
			if elsewhere && !staysSlack {
				h.Secret, h.NextSecret, h.RotatingSince = "", "", time.Time{}
			}
			found := append(checkHook(&h.HookSpec), refs.checkColumns(h)...)
			found = append(found, faults(refs.checkNotPlanned(h))...)
			return found
		},
		Edited: func(h *trigger.Hook, now time.Time) { h.Revision, h.UpdatedAt = h.Revision+1, now },
		Secret: hookSecret,
		Token:  hookToken,
	}
	Subscriptions = Kind[trigger.Subscription]{
		Name: "subscription", Path: "subscriptions", Max: 1000, Table: trigger.Tables.Subscriptions, Room: roomOf[trigger.Subscription],
		New: func(tenantID, id string) *trigger.Subscription {
			return &trigger.Subscription{TenantID: tenantID, ID: id}
		},
		Spec: func(s *trigger.Subscription) any { return &s.SubscriptionSpec },
		Check: func(refs *References, was, s *trigger.Subscription) []tracker.FieldError {
			found := slices.Concat(refs.resolveNames(was, s), refs.checkColumns(s), refs.checkActions(s), refs.resolveInputs(s))
			found = append(found, refs.restrictTrigger(was, s)...)
			s.Replaces(was)
			found = append(found, refs.checkTimeRules(s)...)
			found = append(found, refs.checkScheduleWorks(s)...)
			found = append(found, refs.checkHasCard(was, s)...)
			found = append(found, refs.checkOneAssignee(was, s)...)
			found = append(found, refs.checkLabelGroups(was, s)...)
			found = append(found, refs.checkNewIssues(s)...)
			found = append(found, refs.checkMemberTrigger(s)...)
			found = append(found, faults(refs.checkFeed(s))...)
			if bot := refs.Bots[tracker.NameOf(s.BotID)]; bot != nil && s.Mode != trigger.ModePromote {
				found = append(found, faults(botcheck.CheckArgs(&bot.BotSpec, s.Args))...)
			}
			return found
		},
		Compile: match.Faults, Expressions: match.ExpressionBytes,
		Edited: func(s *trigger.Subscription, now time.Time) {
			s.Failing, s.FailingSince = "", time.Time{} // the edit may solve it
			s.Edited(now)
		},
		Switch: func(s *trigger.Subscription) *Switch { return &Switch{&s.Disabled, &s.ActiveFromSeq} },
	}
	Projections = Kind[trigger.Projection]{
		Name: "projection", Path: "projections", Max: trigger.ProjectionsMax, Table: trigger.Tables.Projections,
		New:  func(tenantID, id string) *trigger.Projection { return &trigger.Projection{TenantID: tenantID, ID: id} },
		Spec: func(p *trigger.Projection) any { return &p.ProjectionSpec },
		Check: func(refs *References, _, p *trigger.Projection) []tracker.FieldError {
			from, to := refs.Board(p.FromBoardID), refs.Board(p.ToBoardID)
			if from == nil || to == nil || from.IsRetired() || to.IsDeclared() {
				return nil // Set has found that
			}
			return faults(p.Validate(from, to), trigger.CheckProjections(refs.Projections, p))
		},
		Edited: func(p *trigger.Projection, now time.Time) { p.Revision, p.UpdatedAt = p.Revision+1, now },
		Switch: func(p *trigger.Projection) *Switch { return &Switch{&p.Disabled, &p.ActiveFromSeq} },
	}
)
