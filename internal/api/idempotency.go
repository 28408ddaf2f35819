package api

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	idempotencyHeader  = "Idempotency-Key"
	idempotencyMax     = 255
	idempotencyPattern = "^[!-~]+$"
)

var idempotencyForm = lazyregexp.MustCompile(idempotencyPattern)

func idempotencyParam() *huma.Param {
	least, most := 1, idempotencyMax
	return &huma.Param{
		Name: idempotencyHeader, In: "header",
		Description: "makes the call safe to repeat for 24 hours: calls with the same key create only one object",
		Schema:      &huma.Schema{Type: huma.TypeString, MinLength: &least, MaxLength: &most, Pattern: idempotencyPattern},
	}
}

// idempotent makes creates with an Idempotency-Key safe to repeat. All calls with the same
// key get the same id for their new object (newID), so that only one is created, even if
// a response was lost or a replica died. Responses are not stored, because they may
// contain secrets.
func (a *API) idempotent(api huma.API) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		op := ctx.Operation()
		keys := headers(ctx, idempotencyHeader)
		if op.Metadata["creates"] != true || len(keys) == 0 {
			next(ctx)
			return
		}
		refuse := func(status int, detail string, errs ...error) { _ = huma.WriteErr(api, ctx, status, detail, errs...) }
		// A header with several values has no single key.
		if len(keys) > 1 || len(keys[0]) > idempotencyMax || !idempotencyForm.MatchString(keys[0]) {
			refuse(http.StatusUnprocessableEntity, invalid,
				tracker.Fieldf("header."+idempotencyHeader, "must be one key of 1 to %d visible ASCII characters", idempotencyMax))
			return
		}
		asked := keyOf(ctx, keys[0])
		asked.At = a.Store.Now()
		have, again, err := reserve(ctx.Context(), a.Store.Receipts(), asked)
		switch {
		case err != nil:
			a.Logger.Warn().Err(err).Msg("API: an Idempotency-Key could not be reserved")
			ctx.SetHeader("Retry-After", retryAfter)
			refuse(http.StatusServiceUnavailable, unavailable)
			return
		case have.Fingerprint != asked.Fingerprint:
			refuse(http.StatusUnprocessableEntity, invalid,
				tracker.Fieldf("header."+idempotencyHeader, "was used for another call: use a new key"))
			return
		}
		key := createKey{id: have.ResourceID, again: again, used: new(atomic.Bool)}
		next(huma.WithValue(ctx, createKeyKey{}, key))
		// If the call was refused before it could create anything, the key is released, so
		// that the caller can send a corrected call with it.
		if status := ctx.Status(); !again && !key.used.Load() && status >= 400 && status < 500 {
			release, cancel := context.WithTimeout(context.WithoutCancel(ctx.Context()), cleanupTimeout)
			defer cancel()
			// The receipt stays if another call has used the key meanwhile (reserve).
			err := a.Store.Receipts().Delete(release, have.TenantID, have.ID, 1)
			if err != nil && !errors.Is(err, tracker.ErrConflict) && !errors.Is(err, tracker.ErrNotFound) {
				a.Logger.Warn().Err(err).Msg("API: an Idempotency-Key could not be released")
			}
		}
	}
}

// reserve stores a receipt with revision 1, or returns the stored one. again is
// false for exactly one call, also among concurrent ones. Each other call makes sure that
// the stored revision is higher than 1: then the first call can't delete it any more.
func reserve(ctx context.Context, receipts trigger.Table[trigger.Receipt], r trigger.Receipt) (have *trigger.Receipt, again bool, err error) {
	for range retry.Attempts(ctx) {
		r.Revision = 1
		if err = receipts.Save(ctx, &r); !errors.Is(err, tracker.ErrConflict) {
			return &r, false, err
		}
		have, err = receipts.Get(ctx, r.TenantID, r.ID)
		if err == nil && have.Revision == 1 {
			have.Revision++
			err = receipts.Save(ctx, have)
		}
		if !errors.Is(err, tracker.ErrConflict) && !errors.Is(err, tracker.ErrNotFound) {
			return have, true, err
		}
	}
	return nil, false, err
}

// cleanupTimeout limits what a call does after its response was sent. That continues if
// the caller disconnects.
const cleanupTimeout = 10 * time.Second

// keyOf returns the receipt of a call, with a new id for the object. The fingerprint is
// a hash with the key as its secret: a plain hash of a body would let a reader of the
// database test guesses of a secret in it.
func keyOf(ctx huma.Context, key string) trigger.Receipt {
	parts := []string{ctx.Param("tenant"), caller(ctx.Context()).ID, ctx.Operation().OperationID, key}
	id := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	u := ctx.URL()
	call := hmac.New(sha256.New, []byte(key))
	_, _ = call.Write([]byte(ctx.Method() + "\x00" + u.EscapedPath() + "?" + u.RawQuery + "\x00"))
	_, _ = call.Write(bodyOf(ctx.Context()))
	return trigger.Receipt{
		TenantID: ctx.Param("tenant"), ID: hex.EncodeToString(id[:]), Fingerprint: hex.EncodeToString(call.Sum(nil)),
		ResourceID: uuid.Must(uuid.NewV7()).String(),
	}
}

// creates marks an operation that creates an object and accepts an Idempotency-Key.
func creates(o *huma.Operation) {
	o.DefaultStatus = http.StatusCreated
	mark(o, "creates", true)
	o.Parameters = append(o.Parameters, idempotencyParam())
}

// createKey is the state of a call with an Idempotency-Key.
type createKey struct {
	// id is the id for the new object.
	id string
	// again is set if an earlier call had this key. It may have created the object.
	again bool
	// used is set when newID returns the id. From then on the object may exist.
	used *atomic.Bool
}

type createKeyKey struct{}

// hasKey reports whether the call has an Idempotency-Key.
func hasKey(ctx context.Context) bool {
	_, ok := ctx.Value(createKeyKey{}).(createKey)
	return ok
}

// newID returns the id for the object that a call creates: a new one, or the same for all
// calls with one Idempotency-Key. If again is set, an earlier call may have created the
// object. The caller then reads it first, and returns it if it exists.
func newID(ctx context.Context) (id string, again bool) {
	if key, ok := ctx.Value(createKeyKey{}).(createKey); ok {
		key.used.Store(true)
		return key.id, key.again
	}
	return uuid.Must(uuid.NewV7()).String(), false
}
