package api

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Status is what triggerd keeps about every resource.
type Status struct {
	Revision  int64     `json:"revision"`
	UpdatedAt time.Time `json:"updated_at"`
	Dangling  []string  `json:"dangling,omitempty" doc:"fields that refer to something deleted"`
}

// ResourceInput is a board, bot, hook, subscription or projection in a path.
type ResourceInput struct {
	TenantInput
	Name string `path:"name" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$"`
}

// idOf returns the id of the resource that a field names, by name or by id. The id also finds
// what belongs to a resource that was deleted.
func idOf[T any](ctx context.Context, table trigger.Table[T], tenantID, field, name string) (string, error) {
	if tenantID != "" && name != strings.ToLower(name) { // a declared board's id may have capitals, and an exact match wins
		switch v, err := table.Get(ctx, tenantID, name); {
		case err == nil:
			return trigger.KeyOf(v).ID, nil
		case !errors.Is(err, tracker.ErrNotFound):
			return "", err
		}
	}
	name = strings.ToLower(name)
	if tenantID == "" { // a filter for all tenants keeps the name
		return name, nil
	}
	if tracker.NameOf(name) != name || name == "" {
		return name, nil
	}
	v, err := table.Get(ctx, tenantID, name)
	if errors.Is(err, tracker.ErrNotFound) {
		return "", tracker.Fieldf(field, "does not name an existing resource; a deleted one is shown by its id, such as fixer~m2x7ab")
	}
	if err != nil {
		return "", err
	}
	return trigger.KeyOf(v).ID, nil
}

// resource has the operations on a kind of resource. T is the stored type. V is what callers
// send and get: the name, the spec, and the status, which is ignored in requests.
//
// No method of API returns one: if it did, each package that imports this one would compile
// all instances of resource again, and huma's code with them.
type resource[T, V any] struct {
	*API
	kind *config.Kind[T]
	// The summaries of the operations that change one.
	create, replace, delete string
	show                    func(refs *config.References, v *T) V
	// listed, if set, replaces show in lists, and leaves out what is slow.
	listed func(refs *config.References, v *T) V
	// parts returns what callers set; secret is nil if the kind has none.
	parts func(body *V) (name string, spec any, secret *string)
	// token returns the token that a body has, if the kind has any (config.Kind).
	token func(body *V) string
	// tryToken returns an error if a new token is refused where it is for. v has the spec already.
	tryToken func(ctx context.Context, v *T, token string) error
	// more, if set, adds what only the answer about a single resource has.
	more func(ctx context.Context, v *T, body *V) error
	// edited, if set, adds what only the response to an edit has.
	edited func(was, next *T, body *V)
	// foresee, if set, says what an edit does to unfinished launches. next is nil for a deletion.
	foresee func(ctx context.Context, was, next *T) []string
	// warn, if set, adds the warnings that need the network to the response about a single resource.
	warn func(ctx context.Context, v *T, body *V)
	// unlisted, if set, selects the resources that lists omit.
	unlisted func(v *T) bool
	// save and remove replace Save and Delete of the table, if set. They return the references
	// that they broke.
	save   func(ctx context.Context, was, next *T) ([]Dangling, error)
	remove func(ctx context.Context, was *T) ([]Dangling, error)
	// memberCreations makes a tenant's members count and create one at a time, so that they can't pass their limit together.
	memberCreations *callLimit
}

// table returns the stored resources. `make docs` has no store.
func (k *resource[T, V]) table() trigger.Table[T] { return k.kind.Table(k.Store) }

// referencesOf reads what the resources can refer to. A board refers to nothing, so a page of boards reads no others.
func (k *resource[T, V]) referencesOf(ctx context.Context, tenantID string) (*config.References, error) {
	if k.kind.Name == config.Boards.Name {
		return &config.References{}, nil
	}
	return k.references(ctx, tenantID)
}

// ResourceEdit is a resource in a path, and the condition of an edit.
type ResourceEdit struct {
	ResourceInput
	MatchInput
}

type newResource[V any] struct {
	TenantInput
	Body V
}

// set gives v a spec and the next revision. Call it after v was read, and before it is saved
// (config.Switch).
func (k *resource[T, V]) set(ctx context.Context, refs *config.References, v *T, spec any) error {
	off := trigger.KeyOf(v).Revision == 0 || k.kind.Switch != nil && *k.kind.Switch(v).Disabled
	if err := readMemberLimits(ctx, k.API, refs, v); err != nil {
		return err
	}
	found := config.Set(refs, k.kind, v, spec)
	if k.kind.Compile != nil {
		found = append(found, k.kind.Compile(v)...)
	}
	if err := refs.Err(); err != nil {
		return err
	}
	if len(found) > 0 {
		return faults(found)
	}
	if k.kind.Switch != nil && off && !*k.kind.Switch(v).Disabled {
		if err := excludeWaiting(ctx, k.Store, v); err != nil {
			return err
		}
		if err := k.kind.Switch(v).Enable(ctx, k.Store, trigger.KeyOf(v).TenantID); err != nil {
			return err
		}
	}
	k.kind.Edited(v, k.Store.Now())
	return nil
}

// keep stores a secret. Without a text the stored one stays.
func (k *resource[T, V]) keep(s *config.Secret, text string) error {
	if text == "" && *s.Is == "" && !s.Optional {
		return s.Missing()
	}
	_, err := s.Set(k.Sealer, text)
	return err
}

// keepToken stores the token of a body, if the kind has any.
func (k *resource[T, V]) keepToken(ctx context.Context, was, next *T, body *V) error {
	if k.token == nil {
		return nil
	}
	token := k.token(body)
	if token != "" {
		if err := k.tryToken(ctx, next, token); err != nil {
			return err
		}
	}
	return k.keep(k.kind.Token(was, next), token)
}

// list returns a page, by name. A bot's token sees only that bot.
func (k *resource[T, V]) list(ctx context.Context, in *ListInput) (*one[Page[V]], error) {
	if own := caller(ctx).BotID; own != "" {
		bot, err := k.edit(ctx, &ResourceInput{in.TenantInput, own}, &MatchInput{}, false, func(*config.References, *T) (bool, error) { return false, nil })
		if err != nil {
			return nil, err
		}
		return &one[Page[V]]{Page[V]{Items: []V{bot.Body}}}, nil
	}
	refs, err := k.referencesOf(ctx, in.Tenant)
	if err != nil {
		return nil, k.fail(err)
	}
	show := k.show
	if k.listed != nil {
		show = k.listed
	}
	table := k.table()
	if k.unlisted != nil {
		table = filteredPages[T]{table, k.unlisted}
	}
	return pageOf(ctx, k.API, k.kind.Path, table, in.Tenant, in.After, in.Limit, func(v *T) V { return show(refs, v) })
}

// post creates a resource.
func (k *resource[T, V]) post(ctx context.Context, in *newResource[V]) (*made[V], error) {
	name, spec, secret := k.parts(&in.Body)
	seed, again := newID(ctx)
	id := tracker.NewID(name, seed)
	refs, err := k.referencesOf(ctx, in.Tenant)
	if err != nil {
		return nil, k.fail(err)
	}
	noteNewName(ctx, name)
	answer := func(v *T) *made[V] {
		return &made[V]{http.StatusCreated, resourceTag(v), "/v1/tenants/" + in.Tenant + "/" + k.kind.Path + "/" + name, k.show(refs, v)}
	}
	if again {
		have, err := k.created(ctx, in.Tenant, id)
		switch {
		case err == nil:
			return answer(have), nil
		case !errors.Is(err, tracker.ErrNotFound):
			return nil, k.fail(err)
		}
		switch _, err := k.Store.Receipts().Get(ctx, in.Tenant, deletedKey(id)); {
		case err == nil:
			return nil, huma.Error409Conflict("the " + wording.Kind(k.kind.Name) + " that this " + idempotencyHeader + " created was deleted: use a new key")
		case !errors.Is(err, tracker.ErrNotFound):
			return nil, k.fail(err)
		}
	}
	v, generated := k.kind.New(in.Tenant, id), ""
	setOwner(ctx, v, k.Store.Now())
	if err := k.set(ctx, refs, v, spec); err != nil {
		return nil, k.refuse(err)
	}
	if err := k.keepToken(ctx, new(T), v, &in.Body); err != nil { // first, because a token can make the secret optional
		return nil, k.refuse(err)
	}
	if secret != nil {
		s := k.kind.Secret(v)
		if *secret == "" && s.New != nil && !s.Optional {
			generated = s.New()
			*secret = generated
		}
		if _, err := s.Set(k.Sealer, *secret); err != nil {
			return nil, k.refuse(err)
		}
	}
	if member.Owns(v) {
		if !k.memberCreations.enter(ctx, in.Tenant) {
			return nil, huma.Error429TooManyRequests("others are saving at the same time: retry")
		}
		defer k.memberCreations.leave(in.Tenant)
	}
	all, err := k.table().List(ctx, in.Tenant)
	if err != nil {
		return nil, k.fail(err)
	}
	if why := k.kind.Full(refs, all, v); why != "" {
		return nil, huma.Error409Conflict(why)
	}
	if err := k.roomFor(all, nil, v); err != nil {
		return nil, k.refuse(err)
	}
	overdue := k.overdue(ctx, nil, v)
	_, err = k.write(ctx, nil, v)
	if errors.Is(err, tracker.ErrConflict) {
		have, err := k.created(ctx, in.Tenant, id)
		switch {
		case err == nil:
			return answer(have), nil
		case errors.Is(err, tracker.ErrNotFound):
			return nil, huma.Error409Conflict("the tenant already has a " + wording.Kind(k.kind.Name) + " of this name")
		}
		return nil, k.fail(err)
	}
	if err != nil {
		return nil, k.refuse(err)
	}
	out := answer(v)
	noteChange(ctx, k.kind.Name, id, nil, out.Body)
	k.addWarnings(ctx, v, &out.Body)
	if body, ok := any(&out.Body).(*Subscription); ok {
		body.Notes = overdue
	}
	if generated != "" {
		_, _, secret := k.parts(&out.Body)
		*secret = generated
	}
	return out, nil
}

func (k *resource[T, V]) addWarnings(ctx context.Context, v *T, body *V) {
	if k.warn != nil {
		k.warn(ctx, v, body)
	}
}

// roomFor returns an error if the tenant has no room for next. was is nil if it is new.
func (k *resource[T, V]) roomFor(all []T, was, next *T) error {
	total := k.kind.SizeOf(k.kind.SharingRoom(all, next)...)
	if found := k.kind.Grow(&total, was, next); len(found) > 0 {
		return &found[0]
	}
	return nil
}

// write saves a resource. was is nil if it is new.
func (k *resource[T, V]) write(ctx context.Context, was, next *T) ([]Dangling, error) {
	if k.save != nil {
		return k.save(ctx, was, next)
	}
	return nil, k.table().Save(ctx, next)
}

// edit applies change to a copy of the stored resource and saves that. change returns false
// if nothing has to be saved. After a conflict it is called again with the new version,
// unless If-Match forbids that. whole makes If-Match required.
func (k *resource[T, V]) edit(ctx context.Context, in *ResourceInput, m *MatchInput, whole bool, change func(refs *config.References, next *T) (bool, error)) (*tagged[V], error) {
	// References are read before the write, so that no read can fail after it was applied.
	refs, err := k.referencesOf(ctx, in.Tenant)
	if err != nil {
		return nil, k.fail(err)
	}
	var out *tagged[V]
	err = k.retryConflicts(ctx, func() error {
		was, err := k.table().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return err
		}
		if err := checkOwner(ctx, was); err != nil && !k.isMemberView() {
			return err
		}
		if err := m.check(resourceTag(was), whole); err != nil {
			return k.whoChanged(ctx, trigger.KeyOf(was), err)
		}
		next := *was // a shallow copy: change must replace lists and maps, not write to them
		write, err := change(refs, &next)
		if err != nil {
			return k.refuse(err)
		}
		if !write {
			out = &tagged[V]{resourceTag(was), k.show(refs, was)}
			k.addWarnings(ctx, was, &out.Body)
			return nil
		}
		if k.kind.SizeOf(next).Exceeds(k.kind.SizeOf(*was)) {
			all, err := k.table().List(ctx, in.Tenant)
			if err == nil {
				err = k.roomFor(all, was, &next)
			}
			if err != nil {
				return k.refuse(err)
			}
		}
		notes := append(k.notes(ctx, was, &next), k.overdue(ctx, was, &next)...)
		broken, err := k.write(ctx, was, &next)
		if errors.Is(err, tracker.ErrConflict) {
			return err
		} else if err != nil {
			return k.refuse(err)
		}
		out = &tagged[V]{resourceTag(&next), k.show(refs, &next)}
		noteChange(ctx, k.kind.Name, trigger.KeyOf(was).ID, k.show(refs, was), out.Body)
		k.addWarnings(ctx, &next, &out.Body)
		if k.edited != nil {
			k.edited(was, &next, &out.Body)
		}
		switch body := any(&out.Body).(type) {
		case *Board:
			body.Dangling = broken
		case *Subscription:
			body.Notes = notes
		}
		return nil
	})
	return out, err
}

func (k *resource[T, V]) notes(ctx context.Context, was, next *T) []string {
	if k.foresee == nil {
		return nil
	}
	return k.foresee(ctx, was, next)
}

// overdue says how many timers the saving of a trigger makes due. was is nil if the resource is new.
func (k *resource[T, V]) overdue(ctx context.Context, was, next *T) []string {
	s, isTrigger := any(next).(*trigger.Subscription)
	if !isTrigger {
		return nil
	}
	return ops.ForeseeOverdue(ctx, k.Store, any(was).(*trigger.Subscription), s)
}

// drop deletes a resource.
func (k *resource[T, V]) drop(ctx context.Context, in *ResourceEdit) (*one[Deleted], error) {
	refs, err := k.referencesOf(ctx, in.Tenant)
	if err != nil {
		return nil, k.fail(err)
	}
	out := &one[Deleted]{Deleted{Dangling: []Dangling{}}}
	return out, k.retryConflicts(ctx, func() error {
		was, err := k.table().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return err
		}
		if err := checkOwner(ctx, was); err != nil {
			return err
		}
		key := trigger.KeyOf(was)
		if err := in.check(resourceTag(was), false); err != nil {
			return k.whoChanged(ctx, key, err)
		}
		// First, so that no crash leaves a deletion without it.
		err = k.Store.Receipts().Save(ctx, &trigger.Receipt{TenantID: in.Tenant, ID: deletedKey(key.ID), ResourceID: key.ID, Revision: 1, At: k.Store.Now()})
		if err != nil && !errors.Is(err, tracker.ErrConflict) {
			return err
		}
		out.Body.Notes = k.notes(ctx, was, nil)
		if k.remove != nil {
			out.Body.Dangling, err = k.remove(ctx, was)
		} else {
			err = k.table().Delete(ctx, in.Tenant, key.ID, key.Revision)
		}
		if err == nil {
			noteChange(ctx, k.kind.Name, key.ID, k.show(refs, was), nil)
		}
		return err
	})
}

// deletedKey returns the id of the receipt which says that a resource was deleted. Otherwise a
// repeated create would make it again, with the same id (T9, names can be used again).
func deletedKey(id string) string { return "deleted/" + id }

// noun returns what messages call a kind of resource.
func noun(kind string) string { return strings.Replace(kind, "subscription", "trigger", 1) }
