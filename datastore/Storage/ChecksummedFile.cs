// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Raft.Protocol;
using Raft.Storage.Disk;

namespace Raft.Storage;

/// <summary>
/// Reads and writes the small files that hold member IDs. The first line is a versioned JSON object, and the second line is its CRC-32C.
/// The checksum matters because a member with a corrupted ID could vote twice.
/// </summary>
internal static class ChecksummedFile
{
    private const string ChecksumPrefix = "crc32c ";

    public static void Write<T>(IDisk disk, string name, T document, JsonTypeInfo<T> type)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(document, type);
        var checksum = Crc32C.Compute(json).ToString("x8", CultureInfo.InvariantCulture);
        AtomicFile.Write(disk, name, [.. json, .. Encoding.ASCII.GetBytes($"\n{ChecksumPrefix}{checksum}\n")]);
    }

    /// <exception cref="DataDirectoryException">The file is damaged or incomplete.</exception>
    /// <exception cref="NewerDataException">The file has a newer format.</exception>
    public static T Read<T>(IDisk disk, string name, int supportedVersion, JsonTypeInfo<T> type, Func<T, bool> isComplete)
    {
        var path = disk.Describe(name);
        var content = AtomicFile.Read(disk, name);
        var end = content.AsSpan().IndexOf((byte)'\n');
        if (end < 0
            || Encoding.ASCII.GetString(content.AsSpan(end + 1)).Trim() is not { } checksum
            || checksum != $"{ChecksumPrefix}{Crc32C.Compute(content.AsSpan(0, end)):x8}")
        {
            throw new DataDirectoryException(
                DataDirectoryProblem.Corrupt, $"'{path}' is damaged: its checksum is wrong. Nothing was changed.");
        }

        try
        {
            using var json = JsonDocument.Parse(content.AsMemory(0, end));
            var version = json.RootElement.GetProperty("version").GetInt32();
            NewerDataException.ThrowIfAbove(supportedVersion, version, $"'{path}' has format");
            var document = json.RootElement.Deserialize(type)!;
            return isComplete(document) ? document : throw new FormatException("a value is missing.");
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new DataDirectoryException(
                DataDirectoryProblem.Corrupt, $"'{path}' is invalid: {error.Message} Nothing was changed.", error);
        }
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IdentityFile.Document), TypeInfoPropertyName = "IdentityDocument")]
[JsonSerializable(typeof(PeersFile.Document), TypeInfoPropertyName = "PeersDocument")]
[JsonSerializable(typeof(RevisionAgesFile.Document), TypeInfoPropertyName = "RevisionAgesDocument")]
internal sealed partial class StateJson : JsonSerializerContext;
