package redact

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A shape's anyOf must let each of its matches through. The texts have no optional parts and
// no surrounding words, which could supply a character that the secret itself lacks.
func TestSecretsMasksShortestFormsOfPrefilteredShapes(t *testing.T) {
	t.Parallel()
	const short = "k7qx9mzp"
	const long = short + "2lw4rt8v"
	forms := map[string]string{
		"AKIA" + strings.Repeat("0", 16): Mask,
		"ASIA" + strings.Repeat("0", 16): Mask,
	}
	add := func(before, secret string) {
		for _, spelling := range []string{before, strings.ToUpper(before)} {
			forms[spelling+secret] = spelling + Mask
		}
	}
	add("bearer ", long)
	longer := strings.Repeat(long, 3)
	for prefix := range strings.SplitSeq(strings.NewReplacer("[a-z]", "q", "[sr]", "sk_live_|r").Replace(tokenPrefixes), "|") {
		forms[prefix+longer] = Mask
	}
	for _, before := range []string{"/r/a/1/b/0/", "hooks.slack.com/a/", "/webhooks/1/"} {
		forms[before+longer] = before + Mask
	}
	forms["/sign-in/"+strings.Repeat("A", 26)] = "/sign-in/" + Mask
	forms["eyJ"+short+"."+short+"."] = Mask
	forms["-----BEGIN PRIVATE KEY"] = Mask
	forms["://:b@"] = "://" + Mask + "@"
	for _, separator := range []string{":", "="} {
		for _, scheme := range []string{"bearer", "basic", "token"} {
			add("authorization"+separator+scheme+" ", short)
		}
		for _, name := range []string{"apikey", "api_key", "api-key", "secretaccesskey", "secret_access_key", "token", "secret_key", "password", "passwd"} {
			add(name+separator, long)
		}
	}
	for _, start := range []string{"?", "&"} {
		for _, name := range []string{"token", "access_token", "private_token", "secret", "client_secret", "password", "apikey", "api_key"} {
			forms[start+name+"=x"] = start + name + "=" + Mask
		}
	}
	for text, want := range forms {
		require.Equal(t, want, Secrets(text), text)
	}

	for _, shape := range shapes {
		covered := shape.anyOf == ""
		for text := range forms {
			if shape.anyOf != "" && shape.MatchString(text) {
				covered = true
				require.True(t, hasAny(lowerASCII(text), shape.anyOf), "anyOf of %s rejects %q", shape, text)
			}
		}
		require.True(t, covered, "add the shortest forms of %s", shape)
	}
}

// Each kind of escape is decoded when it is the only one in a text, also if it hides the
// character that anyOf asks for.
func TestSecretsMasksAfterEachKindOfEscape(t *testing.T) {
	t.Parallel()
	for _, before := range []string{`?token%3D`, `?token\u003d`, `?token&#61;`, `?token%253D`, "?to\x1b[mken="} {
		require.Equal(t, before+Mask, Secrets(before+"x"))
	}
}
