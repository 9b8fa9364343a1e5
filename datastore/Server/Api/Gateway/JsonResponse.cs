// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Raft.Server.Api.Gateway;

/// <summary>
/// Writes responses as etcd's gateway does: without whitespace or unset fields, with the field names of the .proto files, strings for
/// 64-bit numbers and base64 for bytes. The protobuf formatter inserts spaces, and needs more than ten times the size of a value.
/// </summary>
internal static class JsonResponse
{
    /// <summary>The size at which a part ends. Formatting one takes less than a millisecond.</summary>
    public const int PartBytes = 32 * 1024;

    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <param name="isStreamed">Whether to wrap the message in the envelope of a stream.</param>
    public static ReadOnlyMemory<byte> Format(IMessage message, bool isStreamed)
    {
        var json = new ArrayBufferWriter<byte>((int)Math.Min(Array.MaxLength, 512 + (message.CalculateSize() * 3L / 2)));
        json.Write(isStreamed ? """{"result":"""u8 : []);
        using (var writer = new Utf8JsonWriter(json, Options))
        {
            Write(message, writer);
        }

        json.Write(isStreamed ? "}"u8 : []);
        return json.WrittenMemory;
    }

    /// <summary>Formats a response on demand. Each part is valid until the next is requested.</summary>
    public static IEnumerable<(ReadOnlyMemory<byte> Json, bool IsLast)> FormatInParts(IMessage message)
    {
        var json = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(json, Options);
        foreach (var _ in WriteInSteps(message, field: null, writer))
        {
            if (json.WrittenCount + writer.BytesPending >= PartBytes)
            {
                writer.Flush();
                yield return (json.WrittenMemory, false);
                json.ResetWrittenCount();
            }
        }

        writer.Flush();
        yield return (json.WrittenMemory, true);
    }

    /// <summary>Yields after each small message or value, and within a large value.</summary>
    private static IEnumerable<bool> WriteInSteps(object value, FieldDescriptor? field, Utf8JsonWriter writer)
    {
        switch (value)
        {
            case IMessage message when message.CalculateSize() > PartBytes:
                writer.WriteStartObject();
                foreach (var inner in message.Descriptor.Fields.InFieldNumberOrder())
                {
                    foreach (var step in BeginField(message, inner, writer) is { } set ? WriteInSteps(set, inner, writer) : [])
                        yield return step;
                }

                writer.WriteEndObject();
                break;
            case IList items:
                writer.WriteStartArray();
                foreach (var step in items.Cast<object>().SelectMany(item => WriteInSteps(item, field, writer)))
                    yield return step;
                writer.WriteEndArray();
                break;
            case ByteString { Length: > PartBytes } bytes:
                for (var rest = bytes.Memory; !rest.IsEmpty; rest = rest[Math.Min(rest.Length, PartBytes)..])
                {
                    var isLast = rest.Length <= PartBytes;
                    writer.WriteBase64StringSegment(isLast ? rest.Span : rest.Span[..PartBytes], isLast);
                    yield return true;
                }

                break;
            default:
                Write(value, field!, writer);
                yield return true;
                break;
        }
    }

    private static void Write(IMessage message, Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            if (BeginField(message, field, writer) is { } value)
                Write(value, field, writer);
        }

        writer.WriteEndObject();
    }

    /// <summary>If a field is set, writes its name and returns its value.</summary>
    private static object? BeginField(IMessage message, FieldDescriptor field, Utf8JsonWriter writer)
    {
        var value = field.Accessor.GetValue(message);
        if (field.HasPresence ? !field.Accessor.HasValue(message) : IsDefault(value))
            return null;
        writer.WritePropertyName(field.Name);
        return value;
    }

    private static bool IsDefault(object value) =>
        value is 0 or 0u or 0L or 0UL or false or "" or ByteString { IsEmpty: true } or IList { Count: 0 }
        || (value is Enum && (int)value == 0);

    private static void Write(object value, FieldDescriptor field, Utf8JsonWriter writer)
    {
        switch (value)
        {
            case IMessage message:
                Write(message, writer);
                break;
            case IList items:
                writer.WriteStartArray();
                foreach (var item in items)
                {
                    Write(item, field, writer);
                }

                writer.WriteEndArray();
                break;
            case ByteString bytes:
                writer.WriteBase64StringValue(bytes.Span);
                break;
            case bool flag:
                writer.WriteBooleanValue(flag);
                break;
            case string or long or ulong:
                writer.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
            case Enum when field.EnumType.FindValueByNumber((int)value) is { } known:
                writer.WriteStringValue(known.Name);
                break;
            case Enum or int or uint:
                writer.WriteNumberValue(Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
            default:
                throw new NotSupportedException($"The gateway cannot format the type of {field.FullName}.");
        }
    }
}
