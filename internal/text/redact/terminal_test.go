package redact

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTerminal(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"Done\n\x1b[?25h": "Done\n",
		strings.Repeat("12%\r", 100) + "fatal: early EOF": "fatal: early EOF",
		"one\r\n\ttwo\r\n":                                  "one\n\ttwo\n",
		"50%\r100%\r\x1b[K":                                 "100%",
		"⠋\x1b[1G\x1b[0Kadded 3 packages":                   "added 3 packages",
		"\x1b]0;title\a\x1b(B\x1b7\x1b[38:5:1mred\x1b[m":    "red",
		"\x1b]8;;https://a.example\x1b\\link\x1b]8;;\x1b\\": "link",
		"\x1b]0;never ended\nnext":                          "\nnext",
		"👩\u200d💻 می\u200cروم":                              "👩\u200d💻 می\u200cروم",
		"a\x00b\u009bc\u202ed\xff\x1b":                      "a b c d ",
	} {
		require.Equal(t, want, Terminal(text), "%q", text)
	}
	require.Equal(t, "one two 👩\u200d💻", OneLine(" one\r\n\ttwo\u2028👩\u200d💻\n\x1b[?25h"))
}

func TestEnvironSecrets(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"GH_TOKEN", "ANTHROPIC_API_KEY", "AWS_SECRET_ACCESS_KEY", "PGPASSWORD", "MYSQL_PWD", "db_pass", "SENTRY_DSN", "SSH_KEY_2", "APIKEY"} {
		require.Equal(t, []string{"hunter2"}, EnvironSecrets([]string{name + "=hunter2"}), name)
	}
	for _, variable := range []string{
		"SSHPASS=hunter2", "DB_PW=hunter2", "S3_ACCESSKEY=hunter2", "SIGNING_KEYS=hunter2", `DOCKER_AUTH_CONFIG={"auth":"hunter2"}`,
		"OTEL_EXPORTER_OTLP_HEADERS=x-team=hunter2", "DATABASE=host=db password=hunter2", "JDBC_URL=jdbc:sqlserver://db;Password=hunter2",
		"STORAGE=AccountName=a;AccountKey=hunter2",
	} {
		require.NotContains(t, Secrets(variable, EnvironSecrets([]string{variable})...), "hunter2")
	}
	require.Equal(t, []string{"first=line", "second line"}, EnvironSecrets([]string{"DEPLOY_KEY=first=line\r\n}\nsecond line\n"}))
	require.Empty(t, EnvironSecrets([]string{
		"PWD=/home/mona", "OLDPWD=/home/mona", "PATH=/usr/bin", "SSH_AUTH_SOCK=/run/agent", "GIT_AUTHOR_NAME=Mona Lisa",
		"MAX_TOKENS=100000", "KEYBOARD=dvorak", "USE_TOKEN=false",
	}))
}
