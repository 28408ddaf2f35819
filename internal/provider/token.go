package provider

import (
	"cmp"
	"context"
	"os"
	"strings"
	"sync/atomic"
)

// TokenEnv has the token for any forge.
const TokenEnv = "TRIGGERD_FORGE_TOKEN" //nolint:gosec // a variable's name

// Token is a Publisher's token, and knows where it is from. Only Value, Source and Renew are safe for concurrent use.
type Token struct {
	// Envs are the server's usual variables. There is at least one.
	Envs []string
	// Ask returns the token of the forge's own tool, or "". It may be nil. Tool names that source in messages.
	Ask  func(context.Context) string
	Tool string
	// ToolEnvs are the variables with which the tool finds its login.
	ToolEnvs []string

	source string
	value  atomic.Pointer[string]
}

// Find takes the token from TokenEnv, Envs or the tool, if one has it.
func (t *Token) Find(ctx context.Context) {
	for _, name := range append([]string{TokenEnv}, t.Envs...) {
		if t.Set(strings.TrimSpace(os.Getenv(name)), name); t.Value() != "" {
			return
		}
	}
	if t.Ask != nil {
		t.Set(t.Ask(ctx), t.Tool)
	}
}

// Set sets the token, and what messages call its source.
func (t *Token) Set(value, source string) {
	t.value.Store(&value)
	t.source = source
}

// Value returns the token; "" if there is none.
func (t *Token) Value() string { return *cmp.Or(t.value.Load(), new(string)) }

// Source says where the token is from. Without one, it names the usual variable.
func (t *Token) Source() string {
	if t.Value() == "" {
		return t.Envs[0]
	}
	return t.source
}

// Renew asks again for a token that is from the tool, and reports whether there is a new one.
func (t *Token) Renew(ctx context.Context) bool {
	if t.Ask == nil || t.source != t.Tool {
		return false
	}
	rejected := t.Value()
	token := cmp.Or(t.Ask(ctx), rejected)
	t.value.Store(&token)
	return token != rejected
}
