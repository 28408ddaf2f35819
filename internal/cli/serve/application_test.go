package serve

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/web"
)

func TestApplicationFlagsNameTheWrongOne(t *testing.T) {
	t.Parallel()
	const page = "https://app.example/${tenant}/automations"
	for flags, wrong := range map[applicationFlags]string{
		{ApplicationName: "Northwind"}:                                "--application-url",
		{ApplicationURL: page}:                                        "--application-name",
		{ApplicationName: "Northwind", ApplicationURL: "app.example"}: "--application-url",
	} {
		_, err := flags.application()
		require.Error(t, err)
		assert.Regexp(t, "^"+wrong+":", err.Error())
	}
	named, err := applicationFlags{ApplicationName: "Northwind ", ApplicationURL: page}.application()
	require.NoError(t, err)
	assert.Equal(t, &web.Application{Name: "Northwind", URL: page}, named)
	none, err := applicationFlags{}.application()
	require.NoError(t, err)
	assert.Nil(t, none)
}
