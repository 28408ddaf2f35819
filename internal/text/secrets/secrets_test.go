package secrets

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func ofVariable(variable string) *Set {
	s := new(Set)
	name, value, _ := strings.Cut(variable, "=")
	s.AddVariable(name, value)
	return s
}

func ofFile(text string) *Set {
	s := new(Set)
	s.AddEnvFile(text)
	return s
}

func find(t *testing.T, s *Set, text string) []string {
	t.Helper()
	found, err := NewFinder(s.Names()).Find(strings.NewReader(text))
	require.NoError(t, err)
	return found
}

func encoded(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func wrapped(text string) string { return regexp.MustCompile(`.{76}`).ReplaceAllString(text, "$0\n") }

func newKey(t *testing.T) (private, public string) {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	require.NoError(t, err)
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	require.NoError(t, err)
	private = string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
	return private, string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}

func account(key string) string {
	return "{\n\"type\": \"service_account\",\n\"token_uri\": \"https://oauth.example/token\",\n\"private_key\": " + strconv.Quote(key) + "\n}"
}

func TestW22_AKeyIsProtectedInEverySpelling(t *testing.T) {
	t.Parallel()
	key, public := newKey(t)
	other, _ := newKey(t)
	spellings := map[string]string{
		"lines":          key,
		"one line":       strings.ReplaceAll(key, "\n", `\n`),
		"escaped twice":  strings.ReplaceAll(key, "\n", `\\r\\n`),
		"spaces":         strings.ReplaceAll(key, "\n", " "),
		"CRLF":           strings.ReplaceAll(key, "\n", "\r\n"),
		"indented":       strings.ReplaceAll(key, "\n", "\n    "),
		"JSON":           account(key),
		"JSON of PHP":    strings.ReplaceAll(account(key), "/", `\/`),
		"base64":         encoded(key),
		"wrapped base64": wrapped(encoded(key)),
		"base64 of JSON": wrapped(encoded(account(key))),
	}
	lines := strings.Split(key, "\n")
	sets := map[string]*Set{"unquoted": ofFile("A=" + key), "double quotes": ofFile(`A_KEY="` + key + `"`), "any name": ofVariable("FIREBASE=" + account(key))}
	for name, value := range spellings {
		sets[name] = ofVariable("SIGNING_KEY=" + value)
		sets[name+" in a file"] = ofFile("what?\nSIGNING_KEY='" + value + "'\n")
	}
	spellings["a single line"] = lines[8]
	spellings["wrapped anew"] = wrapped(strings.Join(lines[1:len(lines)-2], ""))
	for given, s := range sets {
		for written, text := range spellings {
			assert.NotEmpty(t, find(t, s, "key: "+text), "%s as %s", given, written)
			middle := text[len(text)/2:][:20]
			assert.NotContains(t, s.Mask("key: "+text), middle, "%s as %s", given, written)
		}
		assert.Empty(t, find(t, s, public+other+account(other)), given)
	}
}

func TestOpenSSHKeysShareTheirFirstLine(t *testing.T) {
	t.Parallel()
	generate := func() string {
		body := "openssh-key-v1" + strings.Repeat("\x00", 48) + rand.Text() + rand.Text()
		return string(pem.EncodeToMemory(&pem.Block{Type: "OPENSSH PRIVATE KEY", Bytes: []byte(body)}))
	}
	key := generate()
	s := ofVariable("SSH_KEY=" + key)
	require.NotEmpty(t, find(t, s, key))
	require.Empty(t, find(t, s, generate()))
}

func TestSecretVariables(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"GH_TOKEN", "ANTHROPIC_API_KEY", "AWS_SECRET_ACCESS_KEY", "PGPASSWORD", "MYSQL_PWD", "db_pass", "SENTRY_DSN", "SSH_KEY_2", "APIKEY",
		"SSHPASS", "DB_PW", "S3_ACCESSKEY", "SIGNING_KEYS",
	} {
		assert.Equal(t, Names{"hunter2": name}, ofVariable(name+"=hunter2").Names())
	}
	for _, variable := range []string{
		`DOCKER_AUTH_CONFIG={"auth":"hunter2"}`, `API_KEYS={"live":"hunter2"}`, "OTEL_EXPORTER_OTLP_HEADERS=x-team=hunter2", "DATABASE=host=db password=hunter2",
		"JDBC_URL=jdbc:sqlserver://db;Password=hunter2", "STORAGE=AccountName=a;AccountKey=hunter2", "DATABASE_URL=postgres://app:hunter2@db/app",
		"DB_PASSWORD=hunterXqPzLm", "DB_PASSWORD=hunter-moon", "SMTP_PASSWORD=hunterqwzxkvbnmp",
	} {
		for _, s := range []*Set{ofVariable(variable), ofFile(variable)} {
			assert.NotContains(t, s.Mask(variable), "hunter")
			assert.NotEmpty(t, find(t, s, variable), variable)
		}
	}
	assert.ElementsMatch(t, []string{"first=line", "second line"}, ofVariable("DEPLOY_KEY=first=line\r\n}\nsecond line\n").Values())
}

func TestW22_ACredentialIsProtectedWithoutItsSurroundings(t *testing.T) {
	t.Parallel()
	const credential = "k7Qx9mZp2Lk7Qx9m"
	for _, form := range []string{
		"DB=jdbc:postgresql://db/app?user=app&password=*&ssl=true", "DB=Host=db;Password=*;Port=1", "DB=host=db password='*' port=1",
		"DB=host=db password=* port=1", "DB=app:*@tcp(db:3306)/app", "DB=mongodb://app:*@a:1,b:2/app", "DB=redis://:*@db",
		"CUSTOM_HEADERS=X-Api-Key: *", "AUTH=Bearer *", "SECRET_PATH=*",
	} {
		assert.Contains(t, ofVariable(strings.Replace(form, "*", credential, 1)).Values(), credential, form)
	}
	assert.ElementsMatch(t, []string{"k7%2fx!9m", "k7/x!9m"}, ofVariable("DB=postgres://app:k7%2fx!9m@db").Values())
}

func TestW22_TheKeyFileOfVertexIsProtected(t *testing.T) {
	key, _ := newKey(t)
	path := filepath.Join(t.TempDir(), "login.json")
	t.Setenv(googleLoginVariable, path)
	for secret, file := range map[string]string{key: account(key), "1//k7Qx9mZp2L": `{"type": "authorized_user", "refresh_token": "1//k7Qx9mZp2L"}`} {
		require.NoError(t, os.WriteFile(path, []byte(file), 0o600))
		assert.NotEmpty(t, find(t, OfEnviron(), secret))
		assert.Empty(t, find(t, OfEnviron(), account("")+"authorized_user"))
	}
}

func TestAnOrdinaryValueIsNoSecret(t *testing.T) {
	t.Parallel()
	for _, variable := range []string{
		"PWD=/home/mona", "OLDPWD=/home/mona", "PATH=/usr/bin", "SSH_AUTH_SOCK=/run/agent", "GIT_AUTHOR_NAME=Mona Lisa", "MAX_TOKENS=100000",
		"KEYBOARD=dvorak", "USE_TOKEN=false", "PGPASSWORD=postgres", "API_KEY=CHANGE_ME", "SECRET=Password", "API_KEY=", "PGPASSWORD=${DB_PASSWORD}",
		"DATABASE_URL=postgres://postgres:postgres@db/app", "STRIPE=a1b2c3d4e5",
		"DB_DSN=postgres://postgres:postgres@db/app", "DB=Host=db;Password=postgres;Port=5432", "DB=host=db password=postgres port=5432",
		"DSN=root:secret@tcp(db)/app", "DATABASE_URL=postgres://app:<password>@db", "TLS_KEY_FILE=./certs/dev.key", "GOOGLE_APPLICATION_CREDENTIALS=key.json",
	} {
		assert.Empty(t, ofVariable(variable).Values(), variable)
		assert.Empty(t, ofFile(variable).Values(), variable)
	}
}

func TestW22_ABadLineHidesNoOtherSecret(t *testing.T) {
	t.Parallel()
	const file = "\uFEFFKEY=first-1\nBAD\nPORT=3000\nexport A_KEY = \"second\\\"2\" # note\nB_KEY='third-3\nfourth-4'\nC_KEY=fifth$X5 # a # b\nC_KEY: sixth-6\n# D_KEY=seventh-7"
	for _, bad := range []string{"", "source ./other", "just words", `X_KEY="unclosed`, "X='unclosed", "a-b=c", "=", "[section]", "\x00\xff", "export"} {
		for _, lineBreak := range []string{"\n", "\r\n", "\r"} {
			values := ofFile(strings.NewReplacer("BAD", bad, "\n", lineBreak).Replace(file)).Values()
			assert.Subset(t, values, []string{"first-1", `second"2`, "third-3", "fourth-4", "fifth$X5", "sixth-6", "seventh-7"}, bad)
			assert.NotContains(t, values, "PORT=3000", bad)
		}
	}
}

func TestFinder(t *testing.T) {
	t.Parallel()
	const value = `p9 K/Q"m<é?>2`
	s := ofVariable("API_KEY=" + value)
	s.Add("another", "swordfish", "")
	for _, text := range []string{
		value, url.QueryEscape(value), `p9 K\/Q\"m<\u00e9?>2`, encoded(value + "\n"), encoded("a" + value), encoded("mona:" + value + "x"),
	} {
		assert.Equal(t, []string{value}, find(t, s, strings.Repeat("x", chunkBytes-5)+text), "across chunks: %s", text)
		assert.Equal(t, "***", s.Mask(text))
	}
}

func TestTheExamplesOfTheGuide(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/sandbox.md")
	require.NoError(t, err)
	rows := regexp.MustCompile("`(\\w+=\\S+)` \\| (Yes|No)").FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, rows)
	for _, row := range rows {
		assert.Equal(t, row[2] == "Yes", len(find(t, ofVariable(row[1]), row[1])) > 0, row[1])
	}
}

func TestACommentIsNoValue(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"API_KEY= # optional", "API_KEY=\t#optional", "export API_KEY =  # see $DOCS # page 2", "API_KEY=# it's optional", "API_KEY: # optional",
		"# API_KEY=\t# optional", `API_KEY="" # optional`, "API_KEY= # optional\nOTHER_KEY=${API_KEY}",
	} {
		for _, before := range []string{"", "what?\r\n"} {
			assert.Equal(t, Names{"hunter2": "DB_PASSWORD"}, ofFile(before+line+"\r\nDB_PASSWORD=hunter2 # required").Names(), line)
		}
	}
	for line, secret := range map[string]string{
		"API_KEY=#hunter2": "#hunter2", `API_KEY= "# hunter2"`: "# hunter2", "API_KEY='a\nhunter2\nb= # c'": "hunter2",
	} {
		assert.Contains(t, ofFile(line).Values(), secret, line)
	}
}
