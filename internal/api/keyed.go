package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/model/changejson"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// cardChangeBody is a tracker.CardChange that is still to be read.
type cardChangeBody map[string]json.RawMessage

// Schema implements huma.SchemaProvider. An id may be a number, and a long text is cut later.
func (cardChangeBody) Schema(r huma.Registry) *huma.Schema {
	ref := r.Schema(reflect.TypeFor[tracker.CardChange](), true, "")
	change := resolve(r, ref).Properties
	content := resolve(r, change["create"]).Properties
	state := resolve(r, change["state"]).Properties
	acceptAnyText(change["title"], change["body"], change["comment"], content["title"], content["body"])
	acceptIntegers(change["key"], change["actor"], change["bulk"], change["cause"], content["author"])
	acceptIntegers(change["board"], change["move"], content["board"], content["column"], state["column"])
	acceptIntegers(content["blocked_by"].Items, content["links"].Items)
	acceptIntegers(change["add_labels"].Items, change["remove_labels"].Items, change["assign"].Items, change["unassign"].Items)
	acceptIntegers(content["labels"].Items, content["assignees"].Items, state["labels"].Items, state["assignees"].Items)
	acceptNames(change["display_name"], content["display_name"])
	for _, due := range []*huma.Schema{change["due"], content["due"], state["due"]} {
		due.Nullable = true
	}
	return ref
}

// acceptAnyText lets texts have any length and any characters. Their operation cuts and cleans them.
func acceptAnyText(texts ...*huma.Schema) {
	for _, text := range texts {
		text.Format = multiline
		text.MaxLength = new(changejson.MaxBytes)
		text.Extensions = map[string]any{replacesInvalid: true}
		text.PrecomputeMessages()
	}
}

// acceptNames lets display names be integers, or strings of any length and with any characters.
func acceptNames(names ...*huma.Schema) {
	acceptIntegers(names...)
	for _, name := range names {
		name.MaxLength = new(changejson.MaxBytes)
		name.Extensions = map[string]any{replacesInvalid: true}
	}
}

// acceptIntegers lets ids be strings or integers.
func acceptIntegers(ids ...*huma.Schema) {
	for _, id := range ids {
		*id = huma.Schema{Description: id.Description, OneOf: []*huma.Schema{{Type: huma.TypeString}, {Type: huma.TypeInteger}}}
	}
}

// cardChangeResult is the response to a change.
type cardChangeResult struct {
	Key       string `json:"key"`
	Version   int64  `json:"version" doc:"the change's version"`
	Duplicate bool   `json:"duplicate" doc:"the card already had this version or a higher one, so nothing has changed"`
	Card      *Card  `json:"card,omitempty" doc:"the card after the change; absent if it is deleted"`
}

type cardChangeInput struct {
	TenantInput
	Body cardChangeBody
}

func (a *API) registerKeyedCards(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/card-changes", a.applyCardChange,
		named("change-card", "Apply a change of your application's own card. A repeated version changes nothing; a gap, or other content under a used version, gets 409."),
		func(o *huma.Operation) { o.MaxBodyBytes = changejson.MaxBytes })
}

func (a *API) applyCardChange(ctx context.Context, in *cardChangeInput) (*one[cardChangeResult], error) {
	change, err := changejson.Read(changejson.Object(in.Body))
	if err != nil {
		return nil, a.fail(inBody(err))
	}
	changejson.ReplaceControls(&change)
	wctx, cancel := writeContext(ctx)
	defer cancel()
	changed, err := engine.ApplyCardChange(wctx, a.Store, a.Board, in.Tenant, change)
	if changed.Written {
		noteChange(ctx, "card", changed.Card.ID, nil, auditedChange{change.Key, change.Version, change.Actor, changed.Event.Kind})
	}
	if version, ok := errors.AsType[*trigger.VersionError](err); ok {
		return nil, versionProblem(version)
	}
	if err != nil {
		return nil, a.fail(inBody(err))
	}
	result := cardChangeResult{Key: change.Key, Version: change.Version, Duplicate: !changed.Written}
	if changed.Card != nil && !changed.Card.Deleted {
		result.Card = new(newCard(changed.Card))
	}
	return &one[cardChangeResult]{result}, nil
}

// versionProblem is the response to a card's or a board's change with a wrong version.
func versionProblem(version *trigger.VersionError) *Problem {
	problem := newProblem(http.StatusConflict, version.Error(), problemCode(version.Code()))
	problem.ExpectedVersion = version.Expected
	return problem
}

// auditedChange is what the audit log keeps of a change. Its event has the rest.
type auditedChange struct {
	Key     string       `json:"key"`
	Version int64        `json:"version"`
	Actor   string       `json:"actor,omitempty"`
	Kind    tracker.Kind `json:"kind"`
}
