// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using Grpc.Core;

namespace Raft.Server.Calls.Wire;

/// <summary>Rejects a call before its response has started, with a Trailers-Only response.</summary>
internal static class EarlyRejection
{
    public static void Respond(HttpContext context, Status status)
    {
        context.Response.ContentType = GrpcContentType.Default;
        SetStatus(context.Response.Headers, status);
    }

    public static void SetStatus(IHeaderDictionary fields, Status status)
    {
        fields["grpc-status"] = ((int)status.StatusCode).ToString(CultureInfo.InvariantCulture);
        fields["grpc-message"] = PercentEncode(status.Detail);
    }

    /// <summary>Escapes percent signs and all bytes except printable ASCII, as the gRPC protocol requires.</summary>
    private static string PercentEncode(string message)
    {
        var encoded = new StringBuilder(message.Length);
        foreach (var value in Encoding.UTF8.GetBytes(message))
        {
            if ((char)value is >= ' ' and <= '~' and not '%')
            {
                encoded.Append((char)value);
            }
            else
            {
                encoded.Append(Uri.HexEscape((char)value));
            }
        }

        return encoded.ToString();
    }
}
