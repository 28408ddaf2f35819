package match_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDataThatIsAString(t *testing.T) {
	t.Parallel()
	const object, list = `{"branch": "main", "n": 7}`, ` [1, 2]`
	render := func(data, text string) (string, error) {
		l := launchOf("", "")
		l.Event.Data = []byte(quoted(t, data))
		return bodyOf(templateOf(t, quoted(t, text)), l)
	}
	for _, c := range []struct{ data, text, want string }{
		{object, `${has(event.data.branch)} ${event.data.n + 1} ${event.data["branch"]} ${"n" in event.data}`, "true 8 main true"},
		{list, `${event.data[1]} ${event.data.exists(n, n == 2)}`, "2 true"},
		{object, `${event.data.n} ${event.data.contains("main")} ${event.data}`, "7 true " + object},
		{"plain", `${event.data == "plain"} ${has(event.data.branch)}`, "true false"},
	} {
		got, err := render(c.data, c.text)
		require.NoError(t, err, c.text)
		require.Equal(t, c.want, got)
	}
	for _, data := range []string{"plain", "", "7", "{'branch': 'main'}"} {
		_, err := render(data, "${event.data.branch}")
		require.ErrorContains(t, err, "data is a string")
	}
}
