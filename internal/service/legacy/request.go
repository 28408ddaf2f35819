package legacy

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"github.com/triggerd/triggerd/internal/text/format1"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// object is a JSON object.
type object = map[string]any

// decode returns nil if text is not a JSON object.
func decode(text []byte) (o object) {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	_ = dec.Decode(&o)
	return o
}

// Request is the body of a call, and what its path names.
type Request struct {
	TenantID, Name string
	Body           []byte
	// Renamed has the deprecated fields that the caller used, by the paths of the current ones.
	Renamed map[string]string
}

// Translate gives the body the current fields. It returns a *tracker.FieldError if a deprecated field
// is invalid or contradicts the current one, or an error of the store.
func (o *Operation) Translate(ctx context.Context, tables trigger.Tables, r *Request) error {
	if o.request == nil {
		return nil
	}
	body := decode(r.Body)
	if body == nil {
		return nil // validation reports it
	}
	t := &translation{Request: r, tables: tables}
	stored, err := t.echoed(ctx, o, body)
	if err != nil {
		return err
	}
	if err := t.translate(ctx, o.request, "body.", body, stored); err != nil {
		return err
	}
	if err := t.actors(ctx, body); err != nil || !t.changed {
		return err
	}
	r.Body, err = marshal(body)
	return err
}

// translation is the state of one call of Translate.
type translation struct {
	*Request
	tables  trigger.Tables
	changed bool
	// echo is set if the body is a response that was sent back, with both names of each field. The
	// client has edited only one of each pair, which the stored resource reveals.
	echo bool
}

// echoed sets t.echo. For an echo it returns the spec that the client read, or nil if that is not
// the stored one any more.
func (t *translation) echoed(ctx context.Context, o *Operation, body object) (object, error) {
	revision := body["revision"]
	if status, ok := body["status"].(object); ok {
		revision = status["revision"]
	}
	hasCurrent := func(f field) bool { return f.writable() && body[f.value] != nil }
	hasDeprecated := func(f field) bool { return f.writable() && body[f.name] != nil }
	t.echo = revision != nil && slices.ContainsFunc(o.request.fields, hasCurrent) && slices.ContainsFunc(o.request.fields, hasDeprecated)
	if !t.echo {
		return nil, nil
	}
	switch o.kind {
	case hooks:
		return storedSpec(ctx, t, &config.Hooks, revision)
	case subscriptions:
		return storedSpec(ctx, t, &config.Subscriptions, revision)
	case projections:
		return storedSpec(ctx, t, &config.Projections, revision)
	}
	return nil, nil
}

// storedSpec returns the spec of the resource as responses show it, if it has this revision.
func storedSpec[T any](ctx context.Context, t *translation, kind *config.Kind[T], revision any) (object, error) {
	v, err := kind.Table(t.tables).Get(ctx, t.TenantID, t.Name)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil, nil
	case err != nil || strconv.FormatInt(trigger.KeyOf(v).Revision, 10) != fmt.Sprint(revision):
		return nil, err
	}
	config.ShowNames(kind.Spec(v))
	text, err := marshal(kind.Spec(v))
	return decode(text), err
}

// translate translates one object. stored is the same part of what echoed has returned.
func (t *translation) translate(ctx context.Context, s *shape, path string, body, stored object) error {
	for _, f := range s.fields {
		value, given := body[f.name]
		if !given || f.role == defaulted {
			continue
		}
		if !f.writable() {
			// It is ignored in a response that is sent back. Otherwise the caller expects an effect.
			if body["id"] == nil && body["revision"] == nil && body["updated_at"] == nil {
				return tracker.Fieldf(path+f.name, "can't be set")
			}
			continue
		}
		delete(body, f.name)
		t.changed = true
		if err := t.rename(f, path, value, body, stored); err != nil {
			return err
		}
	}
	if t.TenantID == "" { // the path of a new token has none
		t.TenantID, _ = body["tenant"].(string)
	}
	for key, kind := range s.references {
		if text, _ := body[key].(string); format1.IsUUID(text) || t.Renamed[path+key] != "" && tracker.NameOf(text) != text {
			name, err := nameOf(ctx, t.tables, t.TenantID, kind, text)
			if err != nil {
				return err
			}
			body[key] = name
			t.changed = true
		}
	}
	for key, child := range s.children {
		inner, ok := body[key].(object)
		if !ok {
			continue
		}
		storedInner, _ := stored[key].(object)
		if stored != nil && storedInner == nil {
			storedInner = object{}
		}
		if err := t.translate(ctx, child, path+key+".", inner, storedInner); err != nil {
			return err
		}
	}
	return nil
}

// rename stores the value of a deprecated field in the current one, unless that takes precedence.
func (t *translation) rename(f field, path string, value any, body, stored object) error {
	if f.role == inverted {
		enabled, ok := value.(bool)
		if !ok {
			return tracker.Fieldf(path+f.name, "must be true or false")
		}
		value = !enabled
	}
	current, given := body[f.value]
	switch {
	case given && reflect.DeepEqual(current, value):
		return nil
	case t.echo && (stored == nil || !reflect.DeepEqual(current, stored[f.value])):
		return nil // the client may have edited the current one
	case !t.echo && given:
		return tracker.Fieldf(path+f.name, "contradicts %s: omit the deprecated %s", f.value, f.name)
	}
	body[f.value] = value
	if t.Renamed == nil {
		t.Renamed = make(map[string]string)
	}
	t.Renamed[path+f.value] = path + f.name
	return nil
}

// actors replaces the ids of bots in on.actors by bot:NAME. A bare name counts as an id only beside
// bot_id, since other clients mean a login by it.
func (t *translation) actors(ctx context.Context, body object) error {
	on, _ := body["on"].(object)
	actors, _ := on["actors"].([]any)
	isID := func(actor any) bool {
		text, _ := actor.(string)
		return format1.IsUUID(text) || t.Renamed["body.bot"] != ""
	}
	if !slices.ContainsFunc(actors, isID) {
		return nil
	}
	ids, err := listIDs(ctx, t.tables, t.TenantID, bots)
	for i, actor := range actors {
		text, _ := actor.(string)
		if name, ok := findName(ids, text); ok && isID(actor) {
			actors[i] = "bot:" + name
			t.changed = true
		}
	}
	return err
}
