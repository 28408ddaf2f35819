tenants:
  - id: acme
    member_limits: {runs_per_month: 100}
    bots:
      - {name: app, url: "http://application.example/feed", secret: {env: APP_SECRET}}
    triggers:
      - {name: sync, feed: true, compact: true, bot: app}
