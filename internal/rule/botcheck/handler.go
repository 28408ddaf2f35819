package botcheck

import (
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkHandler returns what is wrong with a bot whose launches go to the application's handler.
func checkHandler(s *trigger.BotSpec) (found []error) {
	for _, f := range []struct {
		name  string
		isSet bool
	}{
		{"url", s.URL != ""},
		{"method", s.MethodOf() != Methods()[0]},
		{"replay", s.Unsafe()},
		{"headers", len(s.Headers) > 0},
		{"body", s.Body != ""},
		{"answer", s.Answer != trigger.BotAnswer{}},
		{"names", s.Names},
		{"reports", s.Reports},
	} {
		if f.isSet {
			found = append(found, tracker.Fieldf(f.name, "is not allowed with handler, which gets only a ticket at the server's --application-handler"))
		}
	}
	if _, err := rate.Parse(s.Rate); err != nil {
		found = append(found, tracker.Fieldf("rate", "%v", err))
	}
	return found
}
