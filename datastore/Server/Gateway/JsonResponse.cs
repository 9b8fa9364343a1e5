// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Raft.Server.Gateway;

/// <summary>
/// Writes responses as etcd's gateway does: without whitespace or unset fields, with the field names of the .proto files, strings for
/// 64-bit numbers and base64 for bytes. The protobuf formatter inserts spaces, and needs more than ten times the size of a value.
/// </summary>
internal static class JsonResponse
{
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

    private static void Write(IMessage message, Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            var value = field.Accessor.GetValue(message);
            if (field.HasPresence ? field.Accessor.HasValue(message) : !IsDefault(value))
            {
                writer.WritePropertyName(field.Name);
                Write(value, field, writer);
            }
        }

        writer.WriteEndObject();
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
