package api

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// auditMaxBytes is the maximum size of all Before and After in one entry.
	auditMaxBytes = 32 << 10
	// auditMaxPath is the maximum length of the path in an entry. Every valid path is
	// shorter, even if each byte is percent-encoded.
	auditMaxPath = 2 << 10
	// auditMaxChanges is the maximum number of changes in one entry.
	auditMaxChanges = 1000
)

// audited records each call that may change something in the audit log: before it writes,
// and again with its outcome. If the first write fails, the call is refused, so that no
// change is missing from the log. That write also confirms all earlier ones, so a call that
// finds nothing to change has read a current state (E1).
func (a *API) audited(api huma.API) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		op := ctx.Operation()
		continues := op.Metadata["audited_once"] == true && ctx.Query("continue") != "" // the handler checks the first call's entry
		if continues || mayRead(op, ctx.Method()) || op.Metadata["not_audited"] == true {
			next(ctx)
			return
		}
		e := a.auditEntry(ctx)
		var move *chain.Move
		if op.Metadata["chained"] == true && storeports.Chains(a.Store) != nil {
			move = &chain.Move{Audit: a.Store.Audit(), Entry: new(e)}
			ctx = huma.WithValue(ctx, chain.MoveKey{}, move)
		} else if err := task.Run(nil, func() error { return a.Store.Audit().Save(ctx.Context(), &e) }); err != nil {
			a.Logger.Warn().Err(err).Msg("audit: a call could not be recorded and was rejected")
			ctx.SetHeader("Retry-After", retryAfter)
			_ = huma.WriteErr(api, ctx, http.StatusServiceUnavailable, unavailable)
			return
		}
		var changes []change
		next(huma.WithValue(huma.WithValue(ctx, changesKey{}, &changes), entryKey{}, &e))
		a.endAudit(ctx.Context(), &e, auditEnd(ctx.Status(), changes), move)
	}
}

// endAudit saves the outcome of an entry, even if the caller has disconnected. If that fails, the entry remains "begun".
func (a *API) endAudit(ctx context.Context, e *trigger.AuditEntry, end trigger.AuditEnd, move *chain.Move) {
	end.EndedAt, end.Truncated = a.Store.Now(), end.Truncated || e.Truncated
	if len(end.Changes) == 0 {
		end.NewName = e.NewName
	}
	e.AuditEnd, e.Revision = end, e.Revision+1
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	if err := a.saveOutcome(ctx, e, move); err != nil {
		a.Logger.Warn().Err(err).Str("operation", e.Operation).Str("tenant", e.TenantID).Str("entry", e.ID).Msg("audit: the result of a call could not be recorded")
	}
}

// chained marks an operation that may run as a chain.Move.
func chained(o *huma.Operation) { mark(o, "chained", true) }

// saveOutcome saves an entry's second revision. move may be nil.
func (a *API) saveOutcome(ctx context.Context, e *trigger.AuditEntry, move *chain.Move) error {
	if move != nil {
		return move.SaveOutcome(ctx, e)
	}
	return a.Store.Audit().Save(ctx, e)
}

func (a *API) auditEntry(ctx huma.Context) trigger.AuditEntry {
	now, token, u, op := a.Store.Now(), caller(ctx.Context()), ctx.URL(), ctx.Operation()
	e := trigger.AuditEntry{
		TenantID: ctx.Param("tenant"), ID: trigger.AuditID(now), Revision: 1, At: now, Retention: a.AuditRetention,
		TokenID: token.ID, TokenName: token.Name, Role: token.Role, Address: httpcall.Host(ctx.RemoteAddr()),
		Operation: op.OperationID, Method: ctx.Method(), Path: u.EscapedPath(),
		AuditEnd: trigger.AuditEnd{Outcome: trigger.AuditBegun},
	}
	if len(e.Path) > auditMaxPath { // the call will be refused
		e.Path, e.Truncated = e.Path[:auditMaxPath], true
	}
	// A caller may have written a token where an id belongs.
	e.Path = redact.Secrets(e.Path)
	if !tracker.ValidID(e.TenantID) { // authorize has found the tenant of a valid id
		e.TenantID = redact.Secrets(e.TenantID)
	}
	if op.Metadata["fleet_audit"] == true {
		e.TenantID = "" // the entry must outlive the tenant
	}
	return e
}

// auditEnd returns the outcome of a call for its audit entry.
func auditEnd(status int, changes []change) trigger.AuditEnd {
	end := trigger.AuditEnd{Status: status}
	switch {
	case status >= 500:
		end.Outcome = trigger.AuditFailed
	case status >= 400:
		end.Outcome = trigger.AuditRefused
	default:
		end.Outcome = trigger.AuditDone
	}
	room := auditMaxBytes
	for i, c := range changes {
		if i == auditMaxChanges {
			end.Truncated = true
			break
		}
		out := trigger.Change{Kind: c.Kind, ID: c.ID, Before: asJSON(c.Before), After: asJSON(c.After)}
		if n := len(out.Before) + len(out.After); n <= room {
			room -= n
		} else {
			out.Name = changeName(out)
			out.Before, out.After, end.Truncated = "", "", true
		}
		end.Changes = append(end.Changes, out)
	}
	return end
}

// asJSON returns v as JSON; "" if it is nil.
func asJSON(v any) string {
	if v == nil {
		return ""
	}
	out, err := json.Marshal(v)
	if err != nil {
		return ""
	}
	return string(out)
}

// AuditEntry is an entry of the audit log as the API shows it.
type AuditEntry struct {
	ID        string               `json:"id"`
	TenantID  string               `json:"tenant_id,omitempty"`
	At        time.Time            `json:"at"`
	TokenID   string               `json:"token_id,omitempty" doc:"absent if a command worked on the database directly"`
	TokenName string               `json:"token_name"`
	Role      trigger.Role         `json:"role"`
	Address   string               `json:"address,omitempty"`
	Operation string               `json:"operation" doc:"the operation's id in this document"`
	Method    string               `json:"method"`
	Path      string               `json:"path"`
	Outcome   trigger.AuditOutcome `json:"outcome" enum:"begun,done,refused,failed" doc:"begun: the call is still running, or its replica died; it may have changed something"`
	Status    int                  `json:"status,omitempty"`
	EndedAt   *time.Time           `json:"ended_at,omitempty"`
	Changes   []AuditChange        `json:"changes"`
	Object    *AuditObject         `json:"object,omitempty" doc:"what the call was about, if it has no changes"`
	Truncated bool                 `json:"truncated,omitempty" doc:"the path, the list of changes, or their before and after were too long and are incomplete"`
}

// AuditChange is one object that a call changed.
type AuditChange struct {
	Kind   string          `json:"kind"`
	ID     string          `json:"id"`
	Name   string          `json:"name,omitempty" doc:"what people call the object; for a bulk decision, its action and progress"`
	Before json.RawMessage `json:"before,omitempty" doc:"the object as the API showed it; absent if the call created it"`
	After  json.RawMessage `json:"after,omitempty" doc:"absent if the call deleted the object"`
}

func newAuditEntry(e *trigger.AuditEntry) AuditEntry {
	out := AuditEntry{
		ID: e.ID, TenantID: e.TenantID, At: e.At, TokenID: e.TokenID, TokenName: e.TokenName, Role: e.Role, Address: e.Address,
		Operation: e.Operation, Method: e.Method, Path: e.Path, Outcome: e.Outcome, Status: e.Status, Truncated: e.Truncated,
		Changes: []AuditChange{}, Object: objectOf(e),
	}
	if !e.EndedAt.IsZero() {
		out.EndedAt = &e.EndedAt
	}
	for _, c := range e.Changes {
		out.Changes = append(out.Changes, AuditChange{c.Kind, c.ID, changeName(c), json.RawMessage(c.Before), json.RawMessage(c.After)})
	}
	return out
}

// change is one object that a call changed, for the audit log. Before and After are
// what the API shows, without secrets.
type change struct {
	Kind   string `json:"kind"`
	ID     string `json:"id"`
	Before any    `json:"before,omitempty"` // nil if it was created
	After  any    `json:"after,omitempty"`  // nil if it was deleted
}

type changesKey struct{}

// entryKey is the context's key of the call's audit entry.
type entryKey struct{}

// noteChange records a change of the call for the audit log. before is nil if the object
// was created, after if it was deleted.
func noteChange(ctx context.Context, kind, id string, before, after any) {
	if changes, ok := ctx.Value(changesKey{}).(*[]change); ok {
		*changes = append(*changes, change{kind, id, before, after})
	}
}
