# Compiles the operator for the Docker server's platform and packages it with the .NET runtime in an image without a shell. Build from the
# repository root: `docker build --file operator/Host/Dockerfile .`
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
# Backup schedules need the time zone database, which the base image lacks.
RUN mkdir -p /image/usr/share && cp -R /usr/share/zoneinfo /image/usr/share
# With `--build-arg UseKubeOpsPackage=false`, the substitute in operator/KubeOps replaces the published packages.
ARG UseKubeOpsPackage=true
RUN dotnet restore operator/Host -p:ForImage=true -p:UseKubeOpsPackage=${UseKubeOpsPackage}
COPY datastore/AgentApi/ datastore/AgentApi/
COPY datastore/Client/ datastore/Client/
COPY datastore/Consensus/ datastore/Consensus/
COPY datastore/Metrics/ datastore/Metrics/
COPY datastore/Protocol/ datastore/Protocol/
COPY operator/ operator/
# Reset the timestamps, so that the layer digest depends only on the file contents.
RUN dotnet publish operator/Host -c Release -p:ForImage=true -p:UseKubeOpsPackage=${UseKubeOpsPackage} --no-restore --output /image/app \
    && chmod -R a+rX /image && find /image -exec touch --no-dereference --date=@0 {} +

FROM ${BASE}
ARG VERSION=dev
LABEL org.opencontainers.image.title="raft-operator" org.opencontainers.image.version="${VERSION}"
# Disables diagnostics sockets and dumps, because the root file system of a pod is read-only.
ENV DOTNET_EnableDiagnostics=0
# Limits the fragmentation of native memory, most of which belongs to TLS connections.
# With this mmap threshold, the unused parts of the 16 KiB TLS buffers do not become resident.
ENV MALLOC_ARENA_MAX=1 MALLOC_MMAP_THRESHOLD_=16384 MALLOC_TOP_PAD_=0
COPY --from=build /image/ /
USER 65532:65532
ENTRYPOINT ["/app/Raft.Operator.Host"]
