package botkit

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/signature"
)

// launchMaxBytes is the largest launch that is read.
const launchMaxBytes = 4 << 20

// Handler serves a bot of the kind http. It checks the signature of each launch, does the work once
// for each key, and reports how it goes. Set `reports: true` for the bot.
type Handler struct {
	// Keys remembers which launches were accepted.
	Keys *Keys
	Work Work
	// Failed, if set, is called with the errors of runs.
	Failed func(run *Run, err error)
	// Beat is how often runs report although there is no news; BeatDefault if 0.
	Beat time.Duration
	// SilentAfter is the bot's silent_after; 30 minutes if 0.
	SilentAfter time.Duration

	secret []byte
	runs   sync.WaitGroup
	mu     sync.Mutex
	going  map[string]context.CancelCauseFunc // runs, by key
}

// NewHandler returns a handler. secret is the bot's, as triggerd showed it.
func NewHandler(secret string, keys *Keys, work Work) (*Handler, error) {
	key, err := signature.ParseSecret(secret)
	return &Handler{Keys: keys, Work: work, secret: key, going: make(map[string]context.CancelCauseFunc)}, err
}

// ServeHTTP implements http.Handler. It answers when the launch is accepted, and the work goes on.
// If the bot's stop_url leads here too, it stops runs.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, launchMaxBytes))
	if err == nil {
		err = signature.Verify(h.secret, r.Header, body, time.Now(), signature.VerifyToleranceDefault)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusUnauthorized)
		return
	}
	key := r.Header.Get(signature.HeaderWebhookID)
	run, err := newRun(key, body, cmp.Or(h.SilentAfter, silentDefault), h.Beat, string(h.secret))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	switch run.Type {
	case signature.TypeStop:
		h.stop(strings.TrimSuffix(key, signature.StopKeySuffix))
		return
	case signature.TypeTest:
		w.WriteHeader(http.StatusAccepted)
		return
	}
	isNew, err := h.Keys.Add(run.Key)
	if err != nil {
		http.Error(w, "the launch could not be recorded", http.StatusServiceUnavailable)
		return
	}
	if isNew {
		ctx, stop := context.WithCancelCause(context.WithoutCancel(r.Context()))
		h.mu.Lock()
		h.going[key] = stop
		h.mu.Unlock()
		h.runs.Go(func() {
			defer h.stop(key)
			if err := run.do(ctx, h.Work); err != nil && h.Failed != nil {
				h.Failed(run, err)
			}
		})
	}
	w.WriteHeader(http.StatusAccepted)
}

// stop stops a run, if it goes on.
func (h *Handler) stop(key string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if stop := h.going[key]; stop != nil {
		stop(ErrStopped)
		delete(h.going, key)
	}
}

// Wait returns when all runs have ended.
func (h *Handler) Wait() { h.runs.Wait() }
