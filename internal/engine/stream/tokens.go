package stream

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/store/member"
)

// readTokens ends the streams whose tokens are no longer valid.
func (h *hub) readTokens(ctx context.Context) (time.Duration, error) {
	used := make(map[string]bool)
	h.mu.Lock()
	for s := range h.open {
		if s.tokenID != "" {
			used[s.tokenID] = true
		}
	}
	h.mu.Unlock()
	if len(used) == 0 {
		return tokensEvery, nil
	}
	h.pay()
	tokens, err := h.store.TokensGet(ctx, slices.Collect(maps.Keys(used)))
	if err != nil {
		return 0, err
	}
	for i := range tokens {
		err := member.CheckBoards(ctx, h.store, &tokens[i])
		if err != nil && !member.IsDenied(err) {
			return 0, err
		}
		if err == nil && tokens[i].Active(h.store.Now()) {
			delete(used, tokens[i].ID)
		}
	}
	h.end(func(s *Stream) bool { return used[s.tokenID] }, "its token is no longer valid")
	return tokensEvery, nil
}

// end ends some streams.
func (h *hub) end(which func(*Stream) bool, why string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for s := range h.open {
		if which(s) {
			s.ended = why
		}
	}
	h.wakeReaders()
}
