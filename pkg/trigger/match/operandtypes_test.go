package match_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnErrorNamesTheTypesOfOperands(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		`event.data.total > 100`:                     "'>' can't be applied to string and int. If the string is a number, convert it with double()",
		`event.data.ok && 1.5 * event.data.ok > 1.0`: "'*' can't be applied to double and bool",
		`event.data.items.exists(i, i.price <= 2.5)`: "'<=' can't be applied to string and double",
		`event.data.none < 1`:                        "'<' can't be applied to null and int",
		`event.data.ok.startsWith("a")`:              "'startsWith' can't be applied to bool and string",
	} {
		l := launchOf("", "")
		l.Event.Data = []byte(`{"total": "119.90", "ok": true, "none": null, "items": [{"price": "119.90"}]}`)
		_, err := bodyOf(templateOf(t, quoted(t, "${"+source+"}")), l)
		require.Error(t, err, source)
		assert.Contains(t, err.Error(), want)
		assert.NotContains(t, err.Error(), "119")
	}
}
