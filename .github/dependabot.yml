version: 2
updates:
  - package-ecosystem: nuget
    directory: /
    schedule: {interval: weekly}
    groups:
      dependencies: {patterns: ["*"]}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
  - package-ecosystem: docker
    directories: [/datastore/Agent, /datastore/Server, /operator/Host]
    schedule: {interval: weekly}
