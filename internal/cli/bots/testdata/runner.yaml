bot: agent
agent: claude
model: haiku
allow: ["cut -d, -f1", make lint]
pull-request: true
request-review: true
parallel: 3
setup: npm ci
check: npm test
check-timeout: 45m
sandbox: true
sandbox-host: [packages.example.com, "*", "127.0.0.1:4873"]
sandbox-env:
  - GOPROXY=https://packages.example.com,direct
