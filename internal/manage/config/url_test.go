package config

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestShowURLHidesTokens(t *testing.T) {
	t.Parallel()
	for _, rest := range []string{
		"/k7Qx9mZp2Lw4Rt8", "/h/9f86d081", "/QxmZpLwRtk", "/hook/a-long-path-of-words", "/run?team=blue",
		"/k7Qx9mZp2Lw4Rt8?k=${secret}", "/${secret}/0198c1de-7b3a-7c11-9f2e-5a6b7c8d9e0f", "/${secret}?token=sesame", "/${secret}?k7Qx9mZp2Lw4Rt8",
		"/hooks/catch/123456/abcdef?title=${card.title}", "/a-long-path-of-words/${card.number}", "/${card.number}?topic=a-long-row-of-words",
	} {
		require.Equal(t, "https://h/***", ShowURL("https://h"+rest), rest)
	}
	for _, rest := range []string{
		"", "/", "/launch", "/v1/agents", "/implementer2", "/bot${secret}/sendMessage", "/run?token=${secret}",
		"/api/v10/webhooks/123456789012345678/${secret}?wait=true", "/api/webhooks/autopilots/${secret}?api-version=2016-06-01",
		"/repos/octo/hello/issues/${card.number}/lock?by=${actor.login}&why=spam", "?n=${card.number}", "/a-long-path-of-words/${secret}?n=${card.number}",
	} {
		require.Equal(t, "https://h"+rest, ShowURL("https://h"+rest))
	}
}
