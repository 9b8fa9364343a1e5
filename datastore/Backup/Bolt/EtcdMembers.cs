// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Raft.Protocol.Etcd;

namespace Raft.Backup.Bolt;

/// <summary>Converts the members in a snapshot. etcd stores each as a JSON object under its hexadecimal ID.</summary>
internal static class EtcdMembers
{
    public static BoltElement Encode(Member voter)
    {
        var value = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(value))
        {
            json.WriteStartObject();
            json.WriteNumber("id", voter.ID);
            json.WriteStartArray("peerURLs");
            foreach (var url in voter.PeerURLs)
                json.WriteStringValue(url);
            json.WriteEndArray();
            json.WriteString("name", voter.Name);
            json.WriteEndObject();
        }

        return new(Encoding.ASCII.GetBytes(voter.ID.ToString("x", CultureInfo.InvariantCulture)), value.WrittenMemory);
    }

    /// <exception cref="InvalidDataException">The value is not a member.</exception>
    public static Member Decode(BoltElement element)
    {
        try
        {
            using var document = JsonDocument.Parse(element.Value);
            var member = document.RootElement;
            return new()
            {
                ID = member.GetProperty("id").GetUInt64(),
                Name = member.TryGetProperty("name", out var name) ? name.ToString() : "",
                IsLearner = member.TryGetProperty("isLearner", out var isLearner) && isLearner.GetBoolean(),
                PeerURLs = { member.GetProperty("peerURLs").EnumerateArray().Select(static url => url.ToString()) },
            };
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new InvalidDataException($"A record in the bucket '{EtcdSchema.MemberBucket}' is not a valid member.", error);
        }
    }
}
