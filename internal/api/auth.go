package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/manage/postgres/provision"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/store/pagereads"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// authenticate refuses a call unless it has an active token whose tenant and role allow
// it. To other callers a tenant looks as if it did not exist. The token is looked up for
// every call or page, so a revocation takes effect immediately on every replica.
func (a *API) authenticate(api huma.API) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		refuse := func(status int, detail string, errs ...error) { _ = huma.WriteErr(api, ctx, status, detail, errs...) }
		storeFailed := func(err error) {
			if callerLeft := errors.Is(ctx.Context().Err(), context.Canceled); !callerLeft {
				a.Logger.Warn().Err(err).Msg("API: a token could not be looked up")
			}
			ctx.SetHeader("Retry-After", retryAfter)
			refuse(http.StatusServiceUnavailable, unavailable)
		}
		if !mayRead(ctx.Operation(), ctx.Method()) {
			pagereads.End(ctx.Context())
		}
		leave := func() {}
		defer func() { leave() }()
		enter := func(share string) bool {
			admitted, ok := a.enter(ctx, share)
			if ok {
				leave = admitted
			}
			return ok
		}
		proceed := func(token *trigger.Token) {
			token, err := a.tokenIn(ctx.Context(), token, ctx.Param("tenant"))
			if err == nil {
				err = member.CheckBoards(ctx.Context(), a.Store, token)
			}
			if errors.Is(err, member.ErrPrivateBoard) {
				refuse(http.StatusForbidden, err.Error(), problemCode(CodePrivateBoard))
				return
			}
			if err != nil {
				storeFailed(err)
				return
			}
			if status, why, err := a.authorize(ctx, token); err != nil {
				storeFailed(err)
			} else if status != 0 {
				a.refused.Info().Str("address", httpcall.Host(ctx.RemoteAddr())).Str("token", token.ID).Str("operation", ctx.Operation().OperationID).
					Int("status", status).Msg("API: a call was denied for its token")
				if status == http.StatusConflict { // authorize has no other conflict
					refuse(status, why, codeTenantDeleting)
					return
				}
				refuse(status, why)
			} else {
				if ctx.Operation().Metadata["long_lived"] == true {
					leave()
				}
				next(huma.WithValue(ctx, tokenKey{}, token))
			}
		}
		invited := ctx.Operation().Metadata["invited"] == true
		if a.As != nil && !invited {
			proceed(a.As)
			return
		}
		unauthorized := func(detail string) {
			ctx.SetHeader("WWW-Authenticate", "Bearer")
			refuse(http.StatusUnauthorized, detail)
		}
		if credential, ok := bearerRun(ctx.Header("Authorization")); ok {
			if !enter("run/" + ctx.Param("tenant")) {
				return
			}
			call, err := a.asRun(ctx, credential)
			switch refused, ok := errors.AsType[huma.StatusError](err); {
			case ok && refused.GetStatus() == http.StatusUnauthorized:
				unauthorized(refused.Error())
			case ok:
				refuse(refused.GetStatus(), refused.Error())
			case err != nil:
				storeFailed(err)
			default:
				next(call)
			}
			return
		}
		text, ok := bearer(ctx.Header("Authorization"))
		if !ok {
			unauthorized("a token is required: send the header Authorization: Bearer trg_…")
			return
		}
		hash, refusal := tokenHash(text), callerRefused
		code := ""
		if invited {
			hash, refusal = invitationHash(text), invitationRefused
			code = text
		}
		tooMany := func() {
			ctx.SetHeader("Retry-After", "1")
			refuse(http.StatusTooManyRequests, "too many calls with unknown tokens; retry in a second")
		}
		share := a.lookups.share(hash, ctx.Param("tenant"))
		unknown := share == unknownShare
		if !enter(share) {
			return
		}
		if unknown && a.lookups.exhausted() { // after the gate, because look-ups may have failed during the wait
			tooMany()
			return
		}
		token, err := a.findToken(ctx.Context(), hash, code)
		if refused, ok := errors.AsType[provision.RefusedError](err); ok {
			refuse(http.StatusConflict, refused.Error())
			return
		}
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			storeFailed(err)
			return
		}
		why := badToken(token, err, a.Store.Now())
		if why != "" {
			a.lookups.note(hash, nil)
			a.badTokens.Info().Str("address", httpcall.Host(ctx.RemoteAddr())).Str("why", why).Msg("API: a call had an invalid token")
			leave()
			if unknown && !a.lookups.countFailure(ctx.Context()) {
				tooMany()
				return
			}
			unauthorized(refusal)
			return
		}
		a.lookups.note(hash, token)
		if unknown { // the call continues in its tenant's share, and delays no other look-up
			leave()
			if !enter(a.lookups.share(hash, ctx.Param("tenant"))) {
				return
			}
		}
		proceed(token)
	}
}

const callerRefused = "the token is unknown, expired or revoked"

// checkToken returns an error response if the caller's token has become invalid since the call began.
func (a *API) checkToken(ctx context.Context) error {
	id := caller(ctx).ID
	if id == "" { // Params.As
		return nil
	}
	token, err := a.Store.Tokens().Get(ctx, "", id)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return a.fail(err)
	}
	if badToken(token, err, a.Store.Now()) != "" {
		return huma.Error401Unauthorized(callerRefused)
	}
	return nil
}

// badToken returns why a token is not valid; "" if it is. err is the error of its
// look-up.
func badToken(token *trigger.Token, err error, now time.Time) string {
	switch {
	case err != nil:
		return "unknown"
	case !token.RevokedAt.IsZero():
		return "revoked"
	case !token.Active(now):
		return "expired"
	}
	return ""
}

// authorize returns the status and the detail with which a call is refused. The status
// is 0 if the token allows the call.
func (a *API) authorize(ctx huma.Context, token *trigger.Token) (status int, why string, err error) {
	op := ctx.Operation()
	if op.Metadata["everyone"] == true {
		return 0, "", nil
	}
	if op.Metadata["manages_tokens"] == true && isEditorSomewhere(token) {
		return 0, "", nil // the handler calls checkManages
	}
	switch tenant := ctx.Param("tenant"); {
	case token.Role != trigger.RoleAdmin && token.TenantID != tenant:
		return http.StatusNotFound, httpcall.NotFound, nil
	case token.Role == trigger.RoleAdmin && tracker.ValidID(tenant):
		// An admin who misspells a tenant must get an error, not empty lists.
		got, err := a.Store.Tenants().Get(ctx.Context(), "", tenant)
		switch {
		case err == nil && !got.DeletingAt.IsZero() && op.Metadata["while_deleting"] != true:
			return http.StatusConflict, "the tenant is being deleted: it can no longer be used", nil
		case errors.Is(err, tracker.ErrNotFound) && op.Metadata["creates_tenant"] == true:
		case errors.Is(err, tracker.ErrNotFound):
			return http.StatusNotFound, httpcall.NotFound, nil
		case err != nil:
			return 0, "", err
		}
	}
	switch {
	case token.Role == trigger.RoleBot:
		// Below it is named by its name, which a later bot may have.
		if _, err := a.Store.Bots().Get(ctx.Context(), token.TenantID, token.BotID); errors.Is(err, tracker.ErrNotFound) {
			return http.StatusNotFound, httpcall.NotFound, nil
		} else if err != nil {
			return 0, "", err
		}
		status, why = refuseBot(ctx, token)
		return status, why, nil
	case op.Metadata["admins"] == true && token.Role != trigger.RoleAdmin:
		return http.StatusForbidden, "an admin's token is required", nil
	case token.Role == trigger.RoleMember && !forMembers(op):
		return http.StatusForbidden, "a member may not do this: ask an editor", nil
	case token.Role == trigger.RoleMember:
	case !mayRead(op, ctx.Method()) && token.Role != trigger.RoleAdmin && token.Role != trigger.RoleEditor:
		return http.StatusForbidden, "the token's role may only read: an editor's or an admin's token is required", nil
	}
	return 0, "", nil
}

type tokenKey struct{}

// caller returns the token of the call.
func caller(ctx context.Context) *trigger.Token {
	token, _ := ctx.Value(tokenKey{}).(*trigger.Token)
	return token
}

// by returns the caller's name for fields such as HistoryEntry.By.
func by(ctx context.Context) string {
	token := caller(ctx)
	if token.ID == "" { // Params.As
		return token.Name
	}
	return "token:" + token.Name
}

// forEveryone marks an operation that every token may call.
func forEveryone(o *huma.Operation) { mark(o, "everyone", true) }

// forAdmins marks an operation that only admins may call.
func forAdmins(o *huma.Operation) { mark(o, "admins", true) }

// Where an operation that botReads marks names its bot.
const (
	botInPath  = "path"
	botInQuery = "query"
	// botInObject means that the handler checks the object it has read (checkBot).
	botInObject = "object"
)

// botReads marks an operation that a bot's token may call for its own bot. All other
// operations refuse such a token.
func botReads(where string) func(*huma.Operation) {
	return func(o *huma.Operation) { mark(o, "bot", where) }
}

// refuseBot returns the status and the detail with which a call by a bot's token is
// refused, or 0. Other bots look as if they did not exist.
func refuseBot(ctx huma.Context, token *trigger.Token) (status int, why string) {
	const alone = "a bot's token may only read what belongs to the bot"
	var of string
	switch ctx.Operation().Metadata["bot"] {
	case botInPath:
		of = ctx.Param("name")
	case botInQuery:
		if of = ctx.Query("bot"); of == "" {
			return 403, alone + ": name it, with --bot or the parameter bot"
		}
	case botInObject:
		of = token.BotID
	default:
		return 403, alone
	}
	if of == "" || (of != token.BotID && of != tracker.NameOf(token.BotID)) {
		return 404, httpcall.NotFound
	}
	return 0, ""
}

// checkBot returns tracker.ErrNotFound if the caller has a bot's token and the object
// belongs to another bot.
func checkBot(ctx context.Context, botID string) error {
	if token := caller(ctx); token.Role == trigger.RoleBot && token.BotID != botID {
		return fmt.Errorf("belongs to another bot: %w", tracker.ErrNotFound)
	}
	return nil
}

// readsOnly marks a POST that changes nothing, so that viewers may call it.
func readsOnly(o *huma.Operation) { mark(o, "reads_only", true) }

// mayRead reports whether a role that may only read may make the call.
func mayRead(o *huma.Operation, method string) bool {
	return method == http.MethodGet || method == http.MethodHead || (o != nil && o.Metadata["reads_only"] == true)
}

// actor returns the caller as an event's actor.
func actor(ctx context.Context) tracker.Actor {
	token := caller(ctx)
	if token.Role == trigger.RoleBot {
		return tracker.Actor{Kind: tracker.ActorBot, ID: token.BotID, Name: token.Name}
	}
	return tracker.Actor{Kind: tracker.ActorHuman, ID: by(ctx), Name: token.Name}
}
