# Compiles the server ahead of time for the Docker server's platform and packages it in an image without a shell. Build from the repository
# root: `docker build --file datastore/Server/Dockerfile .`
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
RUN dotnet restore datastore/Server -p:ForImage=true
COPY datastore/ datastore/
# Reset the timestamps, so that the layer digest depends only on the file contents.
RUN dotnet publish datastore/Server -c Release -p:ForImage=true --no-restore --output /image/app \
    && chmod -R a+rX /image && find /image -exec touch --no-dereference --date=@0 {} +

FROM ${BASE}
ARG VERSION=dev
LABEL org.opencontainers.image.title="raft-datastore" org.opencontainers.image.version="${VERSION}"
# Disables diagnostics sockets and dumps, because the root file system of a pod is read-only.
ENV DOTNET_EnableDiagnostics=0
# With one malloc arena per thread, the memory that RocksDB's block cache frees is not reused by other threads.
ENV MALLOC_ARENA_MAX=1
COPY --from=build /image/ /
USER 65532:65532
EXPOSE 2379 2380 2381
ENTRYPOINT ["/app/Raft.Server"]
