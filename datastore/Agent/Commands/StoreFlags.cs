// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Amazon.Runtime.CredentialManagement;
using Raft.Agent.Stores.Providers;
using Raft.AgentApi;
using Raft.Client.Commands;

namespace Raft.Agent.Commands;

/// <summary>Builds the settings of a store from its URL and from the variables that the provider's own tools read.</summary>
internal static class StoreFlags
{
    private const string Forms = "a folder, s3://BUCKET/PATH, gs://BUCKET/PATH or azure://CONTAINER/PATH";

    private static readonly VariableOption Store = CommandContext.Setting("store", $"The backups: {Forms}.");
    private static readonly VariableOption Endpoint = CommandContext.Setting("store-endpoint", "URL of an S3 store or an Azure account.");

    private static readonly VariableOption Authority =
        CommandContext.Setting("store-cacert", "File with the CA certificates of the store.");

    private static readonly VariableOption Key =
        CommandContext.Setting("encryption-key-file", "Encrypts the backups: openssl rand -hex 32.");

    private static readonly VariableOption OldKeys = CommandContext.Setting("previous-key-files", "Comma-separated keys of older backups.");

    public static IEnumerable<Option> All => [Store, Endpoint, Authority, Key, OldKeys];

    /// <summary>A script or a template has probably lacked the value. Returns the cause and the remedy, or null.</summary>
    public static string? FindEmptyKey(CommandContext call) => call.IsEmpty(Key)
        ? $"{Key.Name} or {Key.Variable} is empty; name the key file or, for backups without encryption, remove that setting"
        : null;

    /// <summary>Returns null if no store is given.</summary>
    public static StoreSettings? Read(CommandContext call)
    {
        if (call.GetSetting(Store) is not { } text)
            return null;

        var (scheme, rest) = text.Split("://", 2) is [var first, var second] ? (first.ToUpperInvariant(), second) : ("FILE", text);
        var (bucket, endpoint) = (rest.Split('/')[0], call.GetSetting(Endpoint));
        if (scheme != "FILE" && bucket.Contains('@', StringComparison.Ordinal))
            throw new FormatException("--store cannot contain credentials; set the variables of the provider");

        var remote = new StoreSettings { Prefix = rest[bucket.Length..], CaFile = call.GetSetting(Authority) };
        var settings = (scheme, bucket) switch
        {
            ("FILE", _) when rest.Length > 0 => new() { Volume = new(Path.GetFullPath(rest)) },
            ("S3", [_, ..]) =>
                remote with { S3 = ReadS3(call, bucket, endpoint), CaFile = remote.CaFile ?? call.Variable("AWS_CA_BUNDLE") },
            ("GS", [_, ..]) when endpoint is null => remote with { Gcs = new(bucket) },
            ("GS", [_, ..]) => throw new FormatException("--store-endpoint does not apply to gs://"),
            ("AZURE", [_, ..]) => AddAzure(call, remote, bucket, endpoint),
            _ => throw new FormatException($"invalid --store '{text}': expected {Forms}"),
        };
        if (settings.Volume is { } volume && MountCheck.OfMachine.FindProblem(volume.Path) is { } problem)
            call.Output.Say($"warning: {problem}.");
        return settings with { Encryption = ReadKeys(call) };
    }

    /// <summary>The SDK finds the credentials itself.</summary>
    private static S3Settings ReadS3(CommandContext call, string bucket, string? endpoint) => new(bucket)
    {
        Endpoint = endpoint ?? call.Variable("AWS_ENDPOINT_URL_S3") ?? call.Variable("AWS_ENDPOINT_URL") ?? FindProfile(call)?.EndpointUrl,
        Region = call.Variable("AWS_REGION") ?? call.Variable("AWS_DEFAULT_REGION") ?? FindProfile(call)?.Region?.SystemName,
    };

    private static CredentialProfile? FindProfile(CommandContext call) =>
        new CredentialProfileStoreChain().TryGetProfile(call.Variable("AWS_PROFILE") ?? "default", out var profile) ? profile : null;

    private static StoreSettings AddAzure(CommandContext call, StoreSettings settings, string container, string? endpoint)
    {
        var hasSecret = (call.Variable(StoreSecretKeys.AzureAccountKey) ?? call.Variable(StoreSecretKeys.AzureSasToken)) is not null;
        var url = (endpoint, call.Variable("AZURE_STORAGE_ACCOUNT")) switch
        {
            (null, { } account) => $"https://{account}.blob.core.windows.net",
            (null, null) => throw new FormatException("azure:// needs AZURE_STORAGE_ACCOUNT or --store-endpoint"),
            _ when hasSecret => endpoint,
            _ => throw new FormatException("azure:// with --store-endpoint needs AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN"),
        };
        return settings with { Azure = new(url, container), FindCredential = hasSecret ? call.Variable : null };
    }

    private static EncryptionSettings? ReadKeys(CommandContext call)
    {
        var previous = call.GetSetting(OldKeys)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
        if (call.GetSetting(Key) is not { } key)
            return previous.Length == 0 ? null : throw new FormatException("--previous-key-files needs --encryption-key-file");
        return previous.Prepend(key).FirstOrDefault(static file => !File.Exists(file)) is { } missing
            ? throw new FormatException($"the key file '{missing}' does not exist, or cannot be reached")
            : new(key, previous);
    }
}
