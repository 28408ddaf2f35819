package sandbox

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// accountsFile is where Java and ssh look up the home directory, instead of in HOME.
const accountsFile = "/etc/passwd"

// writeAccounts writes the sandbox's version of accountsFile, and returns its mount. A machine may have no such file.
func writeAccounts(path string) ([]Mount, error) {
	target := resolved(accountsFile)
	if target == "" {
		return nil, nil
	}
	accounts, _ := os.ReadFile(target)
	return []Mount{{Path: target, Source: path}}, os.WriteFile(path, []byte(withHome(string(accounts), os.Getuid())), 0o600) //nolint:gosec // the runner's own path
}

// withHome returns a list of accounts in which one has the sandbox's home. It adds an account that is missing, such as
// one from a directory service, which commands can't reach.
func withHome(accounts string, uid int) string {
	const uidField, homeField = 2, 5
	lines := strings.Split(accounts, "\n")
	for i, line := range lines {
		if fields := strings.Split(line, ":"); len(fields) > homeField && fields[uidField] == strconv.Itoa(uid) {
			fields[homeField] = Home
			lines[i] = strings.Join(fields, ":")
			return strings.Join(lines, "\n")
		}
	}
	name := cmp.Or(os.Getenv("USER"), os.Getenv("LOGNAME"), "triggerd")
	return fmt.Sprintf("%s:x:%d:%d::%s:/bin/sh\n%s", name, uid, os.Getgid(), Home, accounts)
}
