// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>Encodes JSON documents that anyone can read, but that cannot be changed or renamed without detection.</summary>
/// <remarks>
/// A checksum covers the name and the content. With encryption, the document also contains a seal, which is the encrypted checksum. Only
/// the holder of a key can create a seal.
/// </remarks>
internal static class SealedDocuments
{
    private const int BytesMax = 64 * 1024;

    private static readonly JsonSerializerOptions Options = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        AllowDuplicateProperties = false,
        Converters = { new JsonStringEnumConverter() },
    };

    public static async Task<byte[]> SealAsync<T>(
        this BackupRepository repository, string name, T content, CancellationToken cancellationToken)
        where T : StoredDocument
    {
        var json = JsonSerializer.Serialize(content, Options);
        var checksum = ComputeChecksum(name, json);
        using var document = new MemoryStream();
        await using (var writer = new Utf8JsonWriter(document))
        {
            // The reader hashes the content exactly as it is stored, so it must not be serialized a second time.
            writer.WriteStartObject();
            writer.WritePropertyName("content");
            writer.WriteRawValue(json);
            writer.WriteString("sha256", Convert.ToHexStringLower(checksum));
            if (repository.IsEncrypted)
                writer.WriteBase64String("seal", await repository.EncryptAsync(name, checksum, cancellationToken));
            writer.WriteEndObject();
        }

        return document.ToArray();
    }

    /// <summary>Reads and checks a document. Returns null if it does not exist.</summary>
    public static async Task<T?> FindDocumentAsync<T>(this BackupRepository repository, string name, CancellationToken cancellationToken)
        where T : StoredDocument
    {
        await using var stored = await repository.TryOpenStoredAsync(name, cancellationToken);
        if (stored is null)
            return null;

        var json = Encoding.UTF8.GetString(await stored.ReadToEndAsync(name, BytesMax, cancellationToken));
        var envelope = Parse<Envelope>(name, json);
        var content = envelope.Content.GetRawText();
        var checksum = ComputeChecksum(name, content);
        if (Convert.ToHexStringLower(checksum) != envelope.Sha256)
            throw ObjectFormat.Damaged(name, "its checksum does not match its name and content");
        await CheckSealAsync(repository, name, envelope.Seal, checksum, cancellationToken);

        var header = Parse<StoredDocument>(name, content);
        ObjectFormat.CheckVersion(name, header.FormatVersion, header.OldestReader);
        return Parse<T>(name, content);
    }

    private static async Task CheckSealAsync(
        BackupRepository repository, string name, byte[]? seal, byte[] checksum, CancellationToken cancellationToken)
    {
        if (seal is null && !repository.IsEncrypted)
            return;

        // If documents without a seal were accepted, an attacker could replace an encrypted backup with an unencrypted one.
        if (seal is null)
        {
            throw new AgentException(
                AgentFailureReason.BackupDamaged,
                $"{name} is not authenticated. If it was written before encryption was enabled, read it with a store that has no key.");
        }

        await using var opened = await repository.Keys.DecryptAsync(name, new MemoryStream(seal), cancellationToken);
        var sealedChecksum = await opened.ReadToEndAsync(name, checksum.Length, cancellationToken);
        if (!CryptographicOperations.FixedTimeEquals(sealedChecksum, checksum))
            throw ObjectFormat.Damaged(name, "it was changed after it had been sealed");
    }

    private static byte[] ComputeChecksum(string name, string content) => SHA256.HashData(Encoding.UTF8.GetBytes($"{name}\n{content}"));

    private static T Parse<T>(string name, string json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, Options) ?? throw ObjectFormat.Damaged(name, "it contains no JSON object");
        }
        catch (JsonException error)
        {
            throw ObjectFormat.Damaged(name, error.Message, error);
        }
    }

    private sealed record Envelope(JsonElement Content, string Sha256, byte[]? Seal = null);
}

/// <summary>The fields common to all document types and versions.</summary>
internal record StoredDocument
{
    public int FormatVersion { get; init; } = ObjectFormat.Version;

    public string OldestReader { get; init; } = ObjectFormat.OldestReader;
}
