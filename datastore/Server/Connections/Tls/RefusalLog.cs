// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Connections.Tls;

/// <summary>Logs each refusal once per minute, and only a few different ones, because anyone who can connect can cause them.</summary>
internal sealed class RefusalLog(ILogger logger)
{
    private const int MessagesMax = 10;
    private const int WindowMs = 60_000;

    private readonly HashSet<(string, string)> _logged = [];
    private long _windowEnd;

    /// <param name="other">The address or the host of the other side.</param>
    public void Add(string? subject, string refusal, string? other)
    {
        lock (_logged)
        {
            if (Environment.TickCount64 >= _windowEnd)
            {
                _logged.Clear();
                _windowEnd = Environment.TickCount64 + WindowMs;
            }

            subject ??= "of a client";
            if (_logged.Count < MessagesMax && _logged.Add((subject, refusal)))
                logger.CertificateRefused(Shorten(subject), Shorten(refusal), other ?? "local");
        }
    }

    private static string Shorten(string text) => text[..Math.Min(text.Length, 500)];
}
