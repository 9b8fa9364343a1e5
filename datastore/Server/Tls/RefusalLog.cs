// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography.X509Certificates;

namespace Raft.Server.Tls;

/// <summary>Logs each refusal once per minute, and only a few different ones, because anyone who can connect can cause them.</summary>
internal sealed class RefusalLog(ILogger logger)
{
    private const int MessagesMax = 10;
    private const int WindowMs = 60_000;

    private readonly HashSet<(string, string)> _logged = [];
    private long _windowEnd;

    /// <summary>Returns true if the refusal is null.</summary>
    public bool Accepts(X509Certificate? certificate, string? refusal)
    {
        if (refusal is null)
            return true;
        lock (_logged)
        {
            if (Environment.TickCount64 >= _windowEnd)
            {
                _logged.Clear();
                _windowEnd = Environment.TickCount64 + WindowMs;
            }

            var subject = certificate?.Subject ?? "of a client";
            if (_logged.Count < MessagesMax && _logged.Add((subject, refusal)))
                logger.CertificateRefused(Printable(subject), Printable(refusal));
        }

        return false;
    }

    private static string Printable(string text) => string.Concat(text.Take(500).Where(character => !char.IsControl(character)));
}
