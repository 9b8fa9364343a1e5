# The image of the agent, which takes, verifies and restores backups. Build it from the repository root:
# `docker build --file datastore/Agent/Dockerfile .`
ARG SDK=mcr.microsoft.com/dotnet/sdk:10.0-noble-aot
ARG BASE=mcr.microsoft.com/dotnet/runtime-deps:10.0-noble-chiseled

# This stage keeps only the files that `dotnet restore` reads, so that the restore layer stays cached until a dependency changes.
FROM ${SDK} AS projects
COPY . /source/
RUN find /source -type f ! -name '*.csproj' ! -name '*.props' ! -name '*.json' -delete && find /source -type d -empty -delete

FROM ${SDK} AS build
ARG ReleaseVersion
WORKDIR /source
COPY --from=projects /source/ ./
RUN dotnet restore datastore/Agent -p:ForImage=true
COPY datastore/ datastore/
# Reset the timestamps, so that the layer digest depends only on the file contents.
RUN dotnet publish datastore/Agent -c Release -p:ForImage=true --no-restore --output /image/app \
    && chmod -R a+rX /image && find /image -exec touch --no-dereference --date=@0 {} +

FROM ${BASE}
ARG VERSION=dev
LABEL org.opencontainers.image.title="raft-agent" org.opencontainers.image.version="${VERSION}"
# Disables diagnostics sockets and dumps, because the root file system of a pod is read-only.
ENV DOTNET_EnableDiagnostics=0 MALLOC_ARENA_MAX=1
COPY --from=build /image/ /
USER 65532:65532
ENTRYPOINT ["/app/Raft.Agent"]
