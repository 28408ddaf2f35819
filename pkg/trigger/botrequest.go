package trigger

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/placeholder"
)

// storedKindPrefix and a method are the stored kind of an HTTP bot that does not POST to one fixed URL.
// Bots have no `requires`, but a replica sends nothing to a kind that it doesn't know, and retries later. The
// method is part of the kind, so that such a replica can't replace or restore one without the other.
const storedKindPrefix = "http "

// statusesKindPrefix replaces storedKindPrefix for a bot with answer.statuses. A replica of 0.8.0 would fail
// the launches that such a bot has accepted.
const statusesKindPrefix = "http+statuses "

// rateKindPrefix replaces both for a bot with a rate, which a replica of 0.9.0 would exceed.
const rateKindPrefix = "http+rate "

// keyKindPrefix replaces all of these for a bot whose request reads card.key, which a replica of 0.9.0 can't evaluate.
const keyKindPrefix = "http+key "

// handlerKindPrefix is that of a bot with `handler`, whose launches a replica of 0.12.0 would fail for lack of a URL.
const handlerKindPrefix = "http+handler "

var readsCardKey = lazyregexp.MustCompile(`\$\{(?:[^$]*[^.\w$])?(?:card|event\.before)\.key\b`)

const methodDefault = "POST"

// storedMethod returns the method in the stored kind of an HTTP bot.
func (s *BotSpec) storedMethod() (method string, stored bool) {
	kind := string(s.unmarkedKind())
	for _, prefix := range []string{handlerKindPrefix, keyKindPrefix, rateKindPrefix, statusesKindPrefix} {
		if method, stored = strings.CutPrefix(kind, prefix); stored {
			return method, true
		}
	}
	return strings.CutPrefix(kind, storedKindPrefix)
}

// KindOf returns the bot's kind. Use it instead of Kind, which may be empty or in its stored form.
func (s *BotSpec) KindOf() BotKind {
	if _, stored := s.storedMethod(); stored {
		return BotHTTP
	}
	return cmp.Or(s.unmarkedKind(), BotHTTP)
}

// MethodOf returns the HTTP method of the bot's launches.
func (s *BotSpec) MethodOf() string {
	if method, stored := s.storedMethod(); stored && s.Method == "" {
		return method
	}
	return cmp.Or(s.Method, methodDefault)
}

// HasOwnRequestLine reports whether an HTTP bot has another method than POST, or expressions in its URL.
func (s *BotSpec) HasOwnRequestLine() bool {
	return s.KindOf() == BotHTTP && (s.MethodOf() != methodDefault || len(placeholder.InURL(s.URL)) > 0)
}

// SendsBody reports whether the bot's launches have a body.
func (s *BotSpec) SendsBody() bool {
	method := s.MethodOf()
	return s.Body != "" || (method != "GET" && method != "DELETE")
}

// ToStored rewrites Kind and Method to the form that is stored, which older replicas can't misread.
func (s *BotSpec) ToStored() {
	defer s.SetOfMembers(s.OfMembers())
	s.ToShown()
	switch {
	case s.KindOf() == BotHTTP && s.Handler:
		s.Kind = BotKind(handlerKindPrefix + s.MethodOf())
	case s.KindOf() == BotHTTP && readsCardKey.MatchString(s.URL+" "+string(s.Body)):
		s.Kind = BotKind(keyKindPrefix + s.MethodOf())
	case s.KindOf() == BotHTTP && s.Rate != "":
		s.Kind = BotKind(rateKindPrefix + s.MethodOf())
	case s.KindOf() == BotHTTP && len(s.Answer.FurtherStatuses()) > 0:
		s.Kind = BotKind(statusesKindPrefix + s.MethodOf())
	case s.HasOwnRequestLine():
		s.Kind = BotKind(storedKindPrefix + s.MethodOf())
	default:
		return
	}
	s.Method = ""
}

// ToShown rewrites Kind and Method to the form that people write, without defaults.
func (s *BotSpec) ToShown() {
	s.SetOfMembers(false)
	if s.KindOf() != BotHTTP {
		return
	}
	if s.Method = s.MethodOf(); s.Method == methodDefault {
		s.Method = ""
	}
	if s.Kind != BotHTTP {
		s.Kind = ""
	}
}

// FurtherStatuses returns the HTTP statuses that count like 2xx.
func (a *BotAnswer) FurtherStatuses() []int {
	if a.Statuses == nil {
		return nil
	}
	return *a.Statuses
}

// Counts reports whether a response with the HTTP status can accept a launch.
func (a *BotAnswer) Counts(status int) bool {
	return status/100 == 2 || slices.Contains(a.FurtherStatuses(), status)
}

// URLValue is the value that an expression in a bot's URL has for one launch. Rows store these instead of the
// URL, which may contain a token, and which a person may correct between two attempts.
type URLValue struct {
	Expression string `json:"expression"`
	Value      string `json:"value"`
}

// URLValues are the values of all expressions in a URL.
type URLValues []URLValue

// ByExpression returns the values by the text inside their ${…}.
func (l URLValues) ByExpression() map[string]string {
	out := make(map[string]string, len(l))
	for _, v := range l {
		out[v.Expression] = v.Value
	}
	return out
}

// AddressStep stores a claimed row's URL values and its body, before they are sent (W12, same key, same bytes).
func AddressStep(values URLValues, body string) Step {
	return Step{From: []State{StateClaimed}, Set: map[string]any{"url_values": values, "rendered": body}}
}
