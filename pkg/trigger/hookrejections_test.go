package trigger

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestARejectionIsShownUntilItsCauseEnds(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 1, 5, 9, 0, 0, 0, time.UTC)
	signed := HookDelivery{At: now, ID: "1", Event: "ci.failed", Status: DeliveryRefused, Signed: true}
	unparsed := HookDelivery{At: now, Status: DeliveryRefused, Signed: true}
	unsigned := HookDelivery{At: now, Status: DeliveryRefused, BadSignature: true}
	same := HookDelivery{ID: "2", Event: "ci.failed", Status: DeliveryAccepted}
	other := HookDelivery{ID: "3", Event: "ci.passed", Status: DeliveryAccepted}
	ignored := HookDelivery{Status: "ignored"}
	for name, c := range map[string]struct {
		hook  Hook
		token Sealed
		age   time.Duration
		list  []HookDelivery // newest first
		shown bool
	}{
		"after others":               {list: append(slices.Repeat([]HookDelivery{other, ignored}, 9), signed), shown: true},
		"after ten others":           {list: append(slices.Repeat([]HookDelivery{other}, 10), signed)},
		"after its kind":             {list: []HookDelivery{same, signed}},
		"before its kind":            {list: []HookDelivery{signed, same}, shown: true},
		"redelivered":                {list: []HookDelivery{{ID: "1", Status: "duplicate"}, signed}},
		"polled":                     {token: "sealed", list: []HookDelivery{ignored, signed}},
		"edited":                     {hook: Hook{UpdatedAt: now.Add(time.Second)}, list: []HookDelivery{unsigned, signed}},
		"over a weekend":             {age: 65 * time.Hour, list: []HookDelivery{signed}, shown: true},
		"old":                        {age: 73 * time.Hour, list: []HookDelivery{unsigned, signed}},
		"no kind, then ignored":      {list: []HookDelivery{ignored, unparsed}, shown: true},
		"no kind, then accepted":     {list: []HookDelivery{other, unparsed}},
		"unsigned":                   {list: []HookDelivery{unsigned, same}, shown: true},
		"unsigned, then a valid one": {list: []HookDelivery{ignored, unsigned}},
	} {
		c.hook.Provider = "gitea"
		*c.hook.TokenField() = c.token
		require.Equal(t, c.shown, (&HookState{Deliveries: c.list}).Rejected(&c.hook, now.Add(c.age)) != nil, name)
	}
}
